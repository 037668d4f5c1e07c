# shellcheck shell=bash
# Helpers for .ci/run: reporting steps, installing dependencies and managing servers.

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

passed_steps=()
failed_steps=()

# Every process that this run starts inherits this open file, even if it becomes a daemon. A variable
# would not do as a marker, because Redis overwrites its environment with its process title.
marker=$scratch/marker
exec 9>"$marker"

# step TITLE COMMAND... runs a command and records the result. A failure does not stop the run.
step() {
  local title=$1 start=$SECONDS status
  shift
  printf '\n== %s\n' "$title"
  # Not "if (...)": bash ignores set -e inside a condition.
  set +e
  (set -e; "$@")
  status=$?
  set -e
  if [ "$status" -eq 0 ]; then
    passed_steps+=("$title")
    echo "-- passed in $((SECONDS - start)) s"
  else
    failed_steps+=("$title")
    echo "-- FAILED in $((SECONDS - start)) s: $title (exit status $status)"
  fi
}

# print_summary fails if any step has failed.
print_summary() {
  local title
  for title in "${failed_steps[@]}"; do
    echo "FAILED: $title"
  done
  echo "${#passed_steps[@]} passed, ${#failed_steps[@]} failed"
  [ "${#failed_steps[@]}" -eq 0 ]
}

# have PROGRAM... succeeds if any of the programs is installed.
have() {
  command -v "$@" >/dev/null
}

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

install_dependencies() {
  local missing=()
  have redis-server || missing+=(redis-server)
  have redis-sentinel || missing+=(redis-sentinel)
  have initdb /usr/lib/postgresql/*/bin/initdb || missing+=(postgresql)
  have promtool || missing+=(prometheus)
  have chromium chromium-browser google-chrome || missing+=(chromium)
  have git || missing+=(git)
  have shellcheck || missing+=(shellcheck)
  have "$(go env CC)" || missing+=(gcc libc6-dev) # for the race detector
  if [ "${#missing[@]}" -gt 0 ]; then
    apt_install "${missing[@]}"
  fi
  go version
  redis-server --version
}

# apt_install PACKAGE... does not start the installed services, unless the machine's own policy
# says so. The tests start their own servers.
apt_install() (
  echo "installing $*"
  if [ ! -e /usr/sbin/policy-rc.d ]; then
    printf '#!/bin/sh\nexit 101\n' >"$scratch/policy"
    as_root install -m 755 "$scratch/policy" /usr/sbin/policy-rc.d
    trap 'as_root rm -f /usr/sbin/policy-rc.d' EXIT
  fi
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
)

# with_server PACKAGE COMMAND... runs a command with the newest redis-server or valkey-server from
# conda-forge, or with the system's Redis if micromamba is not installed.
with_server() {
  local package=$1 prefix=$scratch/$1 bin=$scratch/$1-bin
  shift
  if have micromamba; then
    micromamba create -y -q -p "$prefix" -c conda-forge "$package"
    mkdir "$bin"
    ln -s "$prefix"/bin/{redis,valkey}-* "$bin" # keep the package's dependencies off the PATH
    PATH=$bin:$PATH
  fi
  redis-server --version
  "$@"
}

redis_addrs=()
redis_pids=()

# start_redis_servers COUNT starts servers on random ports and lists them in redis_addrs.
start_redis_servers() {
  local port dir
  for _ in {1..20}; do
    port=$((30000 + RANDOM % 2000)) # between the ports of redistest and the ephemeral range
    dir=$(mktemp -d "$scratch/redis.XXXXXX")
    redis-server --port "$port" --bind 127.0.0.1 --save '' --dir "$dir" >"$dir/log" &
    if await_redis $! "$dir/log"; then
      redis_addrs+=("127.0.0.1:$port")
      redis_pids+=($!)
    fi
    if [ "${#redis_pids[@]}" -eq "$1" ]; then
      return
    fi
  done
  cat "$dir/log"
  return 1
}

# await_redis PID LOG fails if the server exits, for example because its port is in use.
await_redis() {
  for _ in {1..300}; do
    grep -qs 'Ready to accept connections' "$2" && return
    kill -0 "$1" 2>/dev/null || return 1
    sleep 0.1
  done
  kill "$1"
  return 1
}

stop_redis_servers() {
  kill "${redis_pids[@]}"
  wait
}

check_no_servers_left() {
  local dir name status=0
  for dir in /proc/[0-9]*; do
    name=$(cat "$dir/comm" 2>/dev/null) || continue
    [[ $name =~ ^(redis-|valkey-|postgres$) ]] || continue
    if [ "$dir/fd/9" -ef "$marker" ]; then
      echo "still running: ${dir#/proc/} $name"
      status=1
    fi
  done
  return "$status"
}

check_clean_tree() {
  local changes
  changes=$(git status --porcelain)
  if [ -n "$changes" ]; then
    printf 'modified or untracked files:\n%s\n' "$changes"
    return 1
  fi
}
