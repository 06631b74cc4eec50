# shellcheck shell=bash
# Reads .ci/suites, and runs its suites.

suites=() areas=()
declare -A area_of=() usual_seconds=() tools_of=() files_of=() options_of=() groups=()

read_suites() {
  local name seconds tools rest word file tests
  tests=$(git ls-files --cached --others --exclude-standard '*/src/test/java/*Test.java' '*/src/test/java/*IT.java')
  while read -r name seconds tools rest; do
    case "$name" in
    '' | '#'*) continue ;;
    '['*']')
      areas+=("${name:1:-1}")
      continue
      ;;
    @*)
      groups[$name]=$(expand "$tools $rest") # after the equals sign
      continue
      ;;
    esac
    suites+=("$name")
    area_of[$name]=${areas[-1]}
    usual_seconds[$name]=$seconds
    tools_of[$name]=$(expand "$tools")
    files_of[$name]="" options_of[$name]=""
    [[ "$rest" != *@* ]] || rest=$(expand "$rest")
    [[ "$rest" =~ (^| )[A-Z] ]] || rest="$name $rest"
    for word in $rest; do
      if [[ "$word" == -* ]]; then
        options_of[$name]+=" $word"
      elif file=$(grep -m 1 "/$word.java$" <<<"$tests"); then
        if [[ -n "${files_of[$name]}" && "${files_of[$name]}" != " ${file%%/src/test/*}/src/test/"* ]]; then
          echo "error: .ci/suites: the classes of $name must be in one module, and $word is in another." >&2
          exit 1
        fi
        files_of[$name]+=" $file"
      else
        echo "error: .ci/suites: there is no test class $word." >&2
        exit 1
      fi
    done
  done <.ci/suites
}

# Prints a list with its groups replaced by their members. A dash is the empty list.
expand() {
  local word words
  read -ra words <<<"${1//,/ }"
  for word in "${words[@]}"; do
    case "$word" in
    -) ;;
    @*) printf '%s ' "${groups[$word]?is not defined in .ci/suites}" ;;
    *) printf '%s ' "$word" ;;
    esac
  done
}

# Whether the first argument is among the others.
is_among() {
  [[ " ${*:2} " == *" $1 "* ]]
}

# Prints each suite once that the arguments name, by its own name or by its area.
suites_in() {
  local name
  for name in "${suites[@]}"; do
    if is_among "$name" "$@" || is_among "${area_of[$name]}" "$@"; then
      echo "$name"
    fi
  done
}

provide_tools_of() {
  # shellcheck disable=SC2086  # a list of words
  provide ${tools_of[$1]}
}

# Arguments: the suite, then further options of its JVM. With those it may be a long form, which has no time limit.
run_suite() {
  local name=$1 file module class classes=() limit=0
  shift
  [[ "$*" =~ ^(-Dflotilla.skips=fail)?$ ]] && limit=$((600 + 4 * usual_seconds[$name]))
  for file in ${files_of[$name]}; do
    module=${file%%/src/test/*} class=${file#*/src/test/java/} class=${class%.java}
    classes+=("${class//\//.}")
  done
  # shellcheck disable=SC2086  # a list of words
  run_tests "$limit" "$module" ${options_of[$name]} "$@" "${classes[@]}"
}

# Like run_suite, but installs the suite's tools first, and fails if one is missing or a test is skipped.
run_whole_suite() {
  local name=$1 began
  shift
  provide_tools_of "$name" || return
  began=$SECONDS
  run_suite "$name" -Dflotilla.skips=fail "$@" || return
  echo "$name passed in $((SECONDS - began)) s (usually ${usual_seconds[$name]})"
}
