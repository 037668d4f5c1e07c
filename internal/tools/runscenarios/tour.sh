#!/bin/sh
# Usage: tour.sh [NN ...]
#
# Prints the recorded timelines of the given chapters, or of all. It is a shell script so that
# "make tour" starts without compiling anything.
cd "$(dirname "$0")/../../.." || exit

# style CODE prints a sed command that gives a line an ANSI style.
style() {
  printf 's/.+/\033[%sm&\033[0m/' "$1"
}

# show FILE prints a file, in colour on a terminal.
show() {
  if [ ! -t 1 ] || [ -n "$NO_COLOR" ]; then
    cat "$1"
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
    /^[$]/$cyan" "$1"
}

if [ $# -eq 0 ]; then
  for file in [0-9][0-9]-*/testdata/races.txt; do
    set -- "$@" "${file%%-*}"
  done
fi

started=
for chapter; do
  if ! file=$(ls "0${chapter#0}"-*/testdata/races.txt 2>/dev/null); then
    echo "there is no chapter \"$chapter\"; choose from" [0-9][0-9]-* >&2
    exit 1
  fi
  if [ -n "$started" ] && [ -t 0 ] && [ -t 1 ]; then
    printf '\nPress Enter for chapter %s, or q and Enter to quit: ' "$chapter"
    if ! read -r answer || [ -n "$answer" ]; then
      exit 0
    fi
  fi
  show "$file"
  started=yes
done
