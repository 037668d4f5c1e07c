# shellcheck shell=bash
# shellcheck disable=SC2154 # .ci/run and lib.sh set the variables
# The steps of ".ci/run lift", which copy the locks into other modules as a user would.
set -euo pipefail

# make copy and make lift upgrade these to the oldest versions that they accept.
outdated=(
  'github.com/alicebob/miniredis/v2 v2.14.1'
  'github.com/stretchr/testify v1.3.0'
)

# build_small_locks VERSION copies each chapter's lock into a module that requires only go-redis.
build_small_locks() (
  module=$scratch/small-$1
  for file in 0[1-9]-*/lock.go 0[1-9]-*/storage.go; do
    install -D "$file" "$module/$file"
  done
  cd "$module"
  printf '%s\n' 'module shop' "go $oldest_go" >go.mod
  users_go get "github.com/redis/go-redis/v9@$1"
  check_copy
)

# copy_each_lock MODULE runs make copy for each chapter, with a variety of key prefixes.
copy_each_lock() {
  copy_lock "$1" 03 ''
  copy_lock "$1" 04 shop/locks:
  copy_lock "$1" 05 lock:
  copy_lock "$1" 06 lock:
  copy_lock "$1" 07 shop/locks:
}

# copy_lock MODULE CHAPTER PREFIX names the package after one of its tests' variables.
copy_lock() {
  local dest=$1/internal/lock$2
  make copy CH="$2" DEST="$dest" PKG=lease KEY_PREFIX="$3" >"$scratch/report"
  grep -qx 'package lease' "$dest/lock.go"
  grep -qF "\"$3\"" "$dest/lock.go"
}

# run_copied_tests fails if a package has no tests, as when a build constraint leaves them out.
# coretest holds the tests that a production lock runs.
run_copied_tests() {
  test -z "$(gofmt -l internal)"
  go vet ./...
  go test ./... | tee test.log
  [ "$(grep -c '^ok' test.log)" -eq "$(go list ./... | grep -cv '/coretest$')" ]
}

# test_copies VERSION [REQUIREMENT...] copies each lock.go into a module that already requires that
# go-redis, and must keep it.
test_copies() (
  module=$(new_module "$oldest_go" "github.com/redis/go-redis/v9 $1" "${@:2}")
  copy_each_lock "$module"
  cd "$module"
  check_copy
  run_copied_tests
  [ "$(pinned_go_redis .)" = "$1" ]
)

# v9.14.1 is the newest go-redis that is safe and runs on the oldest Go.
test_copies_with_oldest_test_libraries() {
  test_copies v9.14.1 "${outdated[@]}"
}

test_copies_in_outdated_module() (
  module=$(new_module 1.22 'github.com/redis/go-redis/v9 v9.0.5' "${outdated[@]}")
  go mod download -C "$module" all
  go mod vendor -C "$module"
  copy_each_lock "$module"
  make copy CH=04 DEST="$module/internal/odd" KEY_PREFIX='{a b}"\:' >"$scratch/report"
  cd "$module"
  grep '^  go ' "$scratch/report" | sh -ex # the printed commands
  run_copied_tests
  [ "$(pinned_go_redis .)" = v9.24.1 ]
)

# An older Go would switch to a newer toolchain that go.mod names, so that line must go too.
test_way_back() (
  module=$(new_module "$oldest_go.0")
  echo "toolchain go$oldest_go.13" >>"$module/go.mod"
  copy_lock "$module" 04 lock:
  cd "$module"
  grep '^  go ' "$scratch/report" | sh -ex # the printed commands
  [ "$(grep -E '^(go|toolchain) ' go.mod)" = "go $oldest_go.0" ]
  [ "$(pinned_go_redis .)" = v9.14.1 ]
)

test_copies_in_new_module() (
  module=$(new_module 1.26)
  copy_each_lock "$module"
  make lift CH=04 DEST="$module/internal/production"
  cd "$module"
  go mod tidy
  run_copied_tests
  [ "$(pinned_go_redis .)" = v9.24.1 ]
)

# new_module GO_LINE [REQUIREMENT...] prints the directory of a new module.
new_module() {
  local dir
  dir=$(mktemp -d "$scratch/module.XXXXXX")
  printf '%s\n' 'module example.org/shop' "go $1" 'require (' "${@:2}" ')' >"$dir/go.mod"
  echo "$dir"
}

# users_go is the go command of a user who has copied a lock.go.
users_go() {
  "${OLDEST_GO:-go}" "$@"
}

# check_copy fails if the module in the current directory needs a newer Go than the oldest. The go
# line sets the language version, and makes go vet report newer parts of the standard library.
check_copy() {
  local version
  users_go mod tidy
  version=$(users_go list -m -f '{{.GoVersion}}')
  if [ "${version%.0}" != "$oldest_go" ]; then
    echo "a dependency raised the go line from $oldest_go to $version"
    return 1
  fi
  users_go vet ./...
}

test_lifted_locks() {
  local dir oldest=('github.com/redis/go-redis/v9 v9.24.0' "${outdated[@]}")
  trap stop_redis_servers EXIT
  start_redis_servers 3
  test_lifted_lock 03 '' 'github.com/redis/go-redis/v9 v9.22.0'
  KEY_PREFIX='{shop}:' test_lifted_lock fair '' 'github.com/redis/go-redis/v9 v9.0.5'
  for dir in 0[4-9]-*; do
    KEY_PREFIX='{shop}:' test_lifted_lock "${dir%%-*}" monitor
  done
  for dir in 0[3-9]-* fair; do
    KEY_PREFIX='' test_lifted_lock "${dir%%-*}" '' "${oldest[@]}"
  done
  test_lifted_lock 04 monitor "${oldest[@]}" 'github.com/prometheus/client_golang v1.0.0'
}

# test_lifted_lock CHAPTER WITH [REQUIREMENT...] lifts a lock into a module, tidies it and tests it.
test_lifted_lock() (
  module=$(new_module "$oldest_go" "${@:3}")
  make lift CH="$1" DEST="$module/lock" PKG=lock WITH="$2"
  if make lift CH="$1" DEST="$module/lock" PKG=other 2>"$scratch/errors"; then
    echo 'make lift overwrote existing files'
    return 1
  fi
  grep 'This is a preview' "$scratch/errors"

  case $1 in
    06 | 07) REDIS_ADDR=$(IFS=, && echo "${redis_addrs[*]}") ;;
    *) REDIS_ADDR=${redis_addrs[0]} ;;
  esac
  export REDIS_ADDR
  export REDIS_CLUSTER=0 # must mean off, because these servers are not a cluster
  cd "$module"
  go mod tidy
  [[ $(pinned_go_redis .) = v9.24.[01] ]]
  [ "$(go list -m -f '{{.GoVersion}}')" = 1.26.0 ] # no dependency needs a newer Go
  go vet ./...
  test -z "$(gofmt -l .)"
  if ! go test -vet=off -count=1 -v ./... >test.log 2>&1; then
    cat test.log
    return 1
  fi
  # Both the smoke test on real servers and the copied tests on miniredis must have run.
  grep -e '^--- PASS: TestLock ' test.log
  passes=$(grep -c -e '^--- PASS' test.log)
  echo "$passes tests ran"
  [ "$passes" -gt 1 ]
)

test_update_keeps_keys() {
  test_update_from 46834770 1
  test_update_from e9d5efc8 10
}

# test_update_from COMMIT RELEASE lifts a lock from a release, and edits its prefix. The updated
# service must exclude its old build, and its audit must find its lock.
test_update_from() (
  if ! git cat-file -e "$1"; then
    echo "skipped: $1 is not in the git history"
    [ "${REDISLOCK_REQUIRE_HISTORY:-}" != 1 ]
    return
  fi
  trap stop_redis_servers EXIT
  start_redis_servers 1
  REDIS_ADDR=${redis_addrs[0]}
  export REDIS_ADDR
  module=$(new_module 1.26)
  cp internal/tools/copylock/testdata/service.go "$module"
  lift=(lift CH=04 DEST="$module/lock" PKG=lock WITH=monitor)

  git clone -q --no-checkout . "$scratch/$1"
  git -C "$scratch/$1" checkout -q "$1"
  make -C "$scratch/$1" "${lift[@]}"
  sed -i '/KeyPrefix: /s/"lock:"/"shop:"/' "$module/lock/internal/lockcore/options.go"
  go mod tidy -C "$module"
  go build -C "$module" -o old

  if make "${lift[@]}" KEY_PREFIX=shop: 2>"$scratch/errors"; then
    echo 'make lift updated a copy without FORCE=1'
    return 1
  fi
  grep "has release $2 " "$scratch/errors"
  make "${lift[@]}" KEY_PREFIX=shop: FORCE=1
  go mod tidy -C "$module"
  make "${lift[@]}" | grep 'is up to date'

  cd "$module"
  go build -o new
  go build -o audit ./lock/monitor/audit
  [ "$(./old ./new echo acquired)" = busy ]
  [ "$(./new ./old echo acquired)" = busy ]
  ./new ./audit -addr "$REDIS_ADDR" | grep '"shop:job"'
)
