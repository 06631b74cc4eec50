# shellcheck shell=bash
# Checks and compiles the sources, and runs compiled tests. The working directory is the repository.

readonly LOGS=target/ci
readonly TEST_TIMES="$PWD/$LOGS/test-times.tsv"
readonly FAILURE_MARK="$TEST_TIMES.failed" # TestReport creates it as soon as a test fails

# The compiler runs inside Maven.
maven() {
  MAVEN_OPTS="${MAVEN_OPTS:--Xmx2g -Xmn512m -XX:+UseParallelGC}" run_job 3600 mvn "$@" "-Dtest.times=$TEST_TIMES"
}

lint() {
  MAVEN_OPTS="${MAVEN_OPTS:--XX:+UseParallelGC -XX:TieredStopAtLevel=1}" maven spotless:check
  # The examples are written to be read.
  provide shellcheck
  git grep -zIlE '^(#!/.*\b(ba)?sh|# shellcheck shell=bash)$' -- ':!*.java' ':!*.md' ':!*.yaml' ':!examples' |
    xargs -0 shellcheck --severity=warning --external-sources
  lint_dashboard
}

lint_dashboard() {
  provide eslint
  local browser=AbortController,Blob,CSS,Element,Event,HTMLInputElement,ResizeObserver,TextDecoder,TextEncoder,URL
  browser+=,atob,clearTimeout,console,document,fetch,getComputedStyle,getSelection,history,localStorage,location
  browser+=,matchMedia,navigator,requestAnimationFrame,setInterval,setTimeout,window
  "${ESLINT[@]}" --no-config-lookup --global "$browser" \
    --rule '{no-undef: 2, no-unused-vars: [2, {ignoreRestSiblings: true}], no-unreachable: 2, no-var: 2, prefer-const: 2, eqeqeq: 2}' \
    load-balancer/src/main/resources/dev/flotilla/balancer/dashboard/*.js
}

# Compiles programs and tests, and writes down each module's class path for run_tests. Arguments: options of Maven.
compile() {
  maven test-compile dependency:build-classpath -Dmdep.outputFile=target/test-classpath "$@"
}

# The same with Error Prone and NullAway, but without their advice, which takes most of the time and fails no build.
compile_with_checks() {
  # Maven would not check what an earlier build has compiled.
  compile_from_nothing -Pfull -Derrorprone.more=-XepDisableAllWarnings
}

compile_from_nothing() {
  rm -rf ./*/target/{classes,test-classes} ./*/*/target/{classes,test-classes}
  compile "$@"
}

# Runs compiled tests without Maven, which would take longer to start than many of them to end. The settings are those
# that the poms give Surefire and Failsafe. Arguments: the most seconds, the module, JVM options, then full class names.
run_tests() {
  local seconds=$1 module=$2 argument options=() classes=()
  shift 2
  rm -f "$FAILURE_MARK"
  for argument in "$@"; do
    case "$argument" in
    -*) options+=("$argument") ;;
    *IT) classes+=("$argument") options=(-XX:TieredStopAtLevel=1 "${options[@]}") ;;
    *) classes+=("$argument") ;;
    esac
  done
  run_job "$seconds" env --chdir="$module" FLOTILLA_JAVA_OPTS=-XX:TieredStopAtLevel=1 FLOTILLA_MEMORY=1GiB \
    TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_HOST_OVERRIDE=localhost \
    "$JAVA_HOME/bin/java" @target/test-classes/jvm-options -ea "-Dtest.times=$TEST_TIMES" \
    "-Dflotilla.releases=$RELEASES" "${options[@]}" \
    -cp "$PWD/$module/target/test-classes:$PWD/$module/target/classes:$(<"$module/target/test-classpath")" \
    dev.flotilla.testing.TestMain "${classes[@]}"
}

# Runs a command for at most so many seconds, and only until SECONDS reaches the deadline, if there is one. The command
# gets its own process group, so that the servers of a test end with it.
job="" deadline=""
run_job() {
  local seconds=$1 status=0
  if [[ -n "$deadline" ]] && ((SECONDS + seconds > deadline)); then
    seconds=$((deadline > SECONDS ? deadline - SECONDS : 1))
  fi
  timeout --kill-after=20 "$seconds" "${@:2}" </dev/null &
  job=$!
  wait "$job" || status=$?
  job=""
  ((status != 124)) || echo "Stopped after $seconds s." >&2
  return "$status"
}

stop_jobs() {
  stop_process "$job"
  stop_engine
}

stop_process() {
  [[ -n "$1" ]] || return 0
  kill "$1" 2>/dev/null || true
  wait "$1" 2>/dev/null || true
}

# Prepares a script to use the functions of this folder.
begin() {
  trap stop_jobs EXIT
  trap 'exit 130' INT TERM HUP
  mkdir -p "$LOGS"
  : >"$TEST_TIMES"
  provide_jdk_and_maven
  read_suites
}

print_test_counts() {
  awk -F '\t' '{ p += $3; f += $4; s += $5 } END { printf "%d passed, %d failed, %d skipped\n", p, f, s }' "$TEST_TIMES"
}

minutes() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}
