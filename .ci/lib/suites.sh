# shellcheck shell=bash
# Reads .ci/suites and .ci/proven, says which suites are due, and runs them.

readonly SURFACES='*/src/test/resources/surface/*.txt'

suites=()
declare -A usual_seconds=() tools_of=() paths_of=() files_of=() options_of=() groups=()

read_suites() {
  local name seconds tools paths rest word file tests
  tests=$(git ls-files --cached --others --exclude-standard '*/src/test/java/*Test.java' '*/src/test/java/*IT.java')
  while read -r name seconds tools paths rest; do
    case "$name" in
    '' | '#'*) continue ;;
    @*)
      groups[$name]=$(expand "$tools $paths $rest") # after the equals sign
      continue
      ;;
    esac
    suites+=("$name")
    usual_seconds[$name]=$seconds
    tools_of[$name]=$(expand "$tools")
    paths_of[$name]=$(expand "$paths")
    files_of[$name]="" options_of[$name]=""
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
        paths_of[$name]+=" ${file%/*}" # the helpers of a test lie beside it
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

proven() {
  awk -v name="$1" '$1 == name { print $2 }' .ci/proven
}

# Replaces the file in one step, so that an interruption loses nothing. Without a commit, the suite loses its line.
record_proven() {
  awk -v name="$1" '$1 != name' .ci/proven | cat - <([[ -z "${2:-}" ]] || echo "$1 $2") | LC_ALL=C sort >"$LOGS/proven"
  mv "$LOGS/proven" .ci/proven
}

# Whether the working tree differs from a commit in a list of paths. It does if the commit is unknown.
differs() {
  local paths
  read -ra paths <<<"$2"
  ! git diff --quiet "${1:-none}" -- "${paths[@]}" 2>/dev/null ||
    [[ -n "$(git ls-files --others --exclude-standard -- "${paths[@]}")" ]]
}

# Prints the suites that are due: first those whose own tests have changed, and each part in an order drawn from the commit.
due_suites() {
  local name since rank head
  head=$(git rev-parse HEAD)
  for name in "${suites[@]}"; do
    since=$(proven "$name")
    differs "$since" "${paths_of[$name]}" || continue
    differs "$since" "${files_of[$name]}" && rank=0 || rank=1
    echo "$rank$(git hash-object --stdin <<<"$head $name") $name"
  done | LC_ALL=C sort | cut -d ' ' -f 2
}

# Stands for the recorded surfaces of all releases, wherever their files lie.
hash_of_surfaces() {
  git ls-files --cached --others --exclude-standard "$SURFACES" | git hash-object --stdin-paths | LC_ALL=C sort |
    git hash-object --stdin
}

# .ci/full notes the surfaces whenever it leaves nothing due. So other surfaces mean a release that it has not proven.
refuse_unproven_release() {
  local due
  [[ "$(hash_of_surfaces)" != "$(proven surfaces)" ]] || return 0
  due=$(due_suites | xargs)
  if [[ -n "$due" ]]; then
    echo "error: this change records the surface of a release, but suites are due. Run .ci/full: $due" >&2
    return 1
  fi
}

# How long a suite may take with the installation of its tools. Times vary on a shared machine, so it adds a third.
expected_seconds() {
  local tool seconds=${usual_seconds[$1]}
  for tool in ${tools_of[$1]}; do
    has_tool "$tool" || seconds=$((seconds + $(tool_seconds "$tool")))
  done
  echo $((seconds * 4 / 3))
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

# Runs the due suites that can end in time, and names the others. Arguments: the value of SECONDS by which all must have
# ended, and a suite that has run already.
run_selected_suites() {
  local name left=()
  for name in $(due_suites); do
    [[ "$name" != "$2" ]] || continue
    if ((SECONDS + $(expected_seconds "$name") > $1)) || ! provide_tools_of "$name"; then
      left+=("$name")
    else
      echo "-- $name"
      run_suite "$name" || return
    fi
  done
  ((${#left[@]} == 0)) || echo "Due, but left to .ci/full: ${left[*]}"
}

# Runs a suite, and records the commit if it passes there without a skipped test. Arguments: as for run_suite.
prove_suite() {
  local name=$1 began
  shift
  provide_tools_of "$name" || return
  began=$SECONDS
  if ! run_suite "$name" -Dflotilla.skips=fail "$@"; then
    record_proven "$name"
    return 1
  fi
  echo "$name passed in $((SECONDS - began)) s (usually ${usual_seconds[$name]})"
  if (($# > 0)) || differs "$compiled_commit" "${paths_of[$name]}" || [[ " $uncommitted " == *" $name "* ]]; then
    echo "note: it is not recorded, because it ran with other options or with changes that are not committed."
  else
    record_proven "$name" "$compiled_commit"
  fi
}

# Notes what is about to be compiled, because the working tree may change while the suites run.
compiled_commit="" uncommitted=""
note_sources() {
  local name
  compiled_commit=$(git rev-parse --short=12 HEAD)
  for name in "${suites[@]}"; do
    ! differs HEAD "${paths_of[$name]}" || uncommitted+=" $name"
  done
}
