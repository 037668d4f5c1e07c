#!/bin/sh
# Usage: tour.sh [NN ...]
#
# Prints the recorded timelines of the given chapters, or of all. It is a shell script so that
# "make tour" starts without compiling anything.
cd "$(dirname "$0")/../../.." || exit

chapters=
total=0
for lock in [0-9][0-9]-*/lock.go; do
  chapters="$chapters ${lock%%-*}"
  total=$((total + 1))
done

# repeat TEXT COUNT
repeat() {
  printf "%$2s" '' | sed "s/ /$1/g"
}

# banner DIR POSITION prints the title of the chapter's page and a progress bar.
banner() {
  printf '%s\n' "$(repeat ━ 80)"
  sed -n '1s/^# //p' "$1/README.md"
  printf 'chapter %d of %d  %s%s\n\n' "$2" "$total" \
    "$(repeat ██████ "$2")" "$(repeat ░░░░░░ $((total - $2)))"
}

# suggest COMMAND DESCRIPTION
suggest() {
  printf '  %-30s %s\n' "$1" "$2"
}

# next_steps DIR POSITION
next_steps() {
  number=${1%%-*}
  echo 'Next steps'
  suggest "go test ./$1" "run this chapter's tests"
  suggest "make exercise CH=$number" 'write its fix yourself'
  if [ "$2" -eq 1 ]; then
    suggest "make break CH=$number" 'watch an in-process mutex fail them'
  else
    suggest "make break CH=$number" "watch lock $(printf %02d $(($2 - 1))) fail them"
    suggest "make diff CH=$number" 'see the fix as a diff'
  fi
  if [ "$2" -lt "$total" ]; then
    suggest "make tour CH=$(printf %02d $(($2 + 1)))" 'continue with the next chapter'
  fi
}

# style CODE prints a sed command that gives a line an ANSI style.
style() {
  printf 's/.+/\033[%sm&\033[0m/' "$1"
}

# highlight copies its input, in colour on a terminal.
highlight() {
  if [ ! -t 1 ] || [ -n "$NO_COLOR" ]; then
    cat
    return
  fi
  red=$(style '31;1')
  green=$(style '32;1')
  bold=$(style 1)
  cyan=$(style 36)
  sed -E "/^(>>|── .*: broken$)/$red
    /^(mutual exclusion violated|wrong lock released|lock stuck|stale write|self-deadlock):/,/^$/$red
    /^── .*: safe$/$green
    /^safe:/,/^$/$green
    /^(━|[0-9][0-9] ·|── Limits|Next steps)/$bold
    /^[$]/$cyan"
}

if [ $# -eq 0 ]; then
  # shellcheck disable=SC2086 # one argument for each chapter
  set -- $chapters
fi

started=
for chapter; do
  position=${chapter#0}
  if ! echo "$chapters " | grep -qF " 0$position "; then
    echo "no chapter \"$chapter\"; choose from$chapters" >&2
    exit 1
  fi
  timelines=$(ls "0$position"-*/testdata/timelines.txt) || exit
  if [ -n "$started" ] && [ -t 0 ] && [ -t 1 ]; then
    printf '\nPress Enter for chapter %s, or q and Enter to quit: ' "$chapter"
    if ! read -r answer || [ -n "$answer" ]; then
      exit 0
    fi
  fi
  dir=${timelines%%/*}
  {
    banner "$dir" "$position"
    cat "$timelines"
    next_steps "$dir" "$position"
  } | highlight
  started=yes
done
