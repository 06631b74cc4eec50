#!/usr/bin/env bash
# Sourced by the scripts that build a benchmark in Java and start it. Whatever the benchmark starts is ended, also when it
# is interrupted or its JVM killed; its data lies in a directory beside the build and is deleted.
set -euo pipefail

readonly JAVA_WANTED=25
readonly BAD_CONFIGURATION=78

root=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/..")
readonly root
readonly lib="$root/bench/target/flotilla/lib"

find_java() {
  local home candidates=("${JAVA_HOME:-}")
  if command -v java >/dev/null; then
    candidates+=("$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")")
  fi
  candidates+=(/usr/lib/jvm/* /opt/java/* /opt/jdk*)
  for home in "${candidates[@]}"; do
    # A JDK: the other systems are compiled with it.
    if [[ -x "$home/bin/javac" ]] && grep -qE "^JAVA_VERSION=\"$JAVA_WANTED\b" "$home/release" 2>/dev/null; then
      echo "$home"
      return 0
    fi
  done
  return 1
}

# Builds a system under bench/compare if its sources or the load generator are newer than its build.
build_system() {
  local system="$root/bench/compare/$1" log="$root/bench/target/build-$1.log"
  if [[ -f "$system/target/built" && -z $(find "$system/pom.xml" "$system/src" "$lib"/flotilla-bench-*.jar \
    -newer "$system/target/built" -print -quit) ]]; then
    return 0
  fi
  echo "Building bench/compare/$1 (log: $log)" >&2
  # What is left of an older version must not be on the class path.
  if mvn -q -B -ntp -f "$system/pom.xml" -Dflotilla.lib="$lib" clean package >"$log" 2>&1; then
    touch "$system/target/built"
  else
    # The benchmark then says that it is not built, and goes on without it.
    tail -n 15 "$log" >&2
  fi
}

# What the program started and did not end itself. A number is believed only while its process works in the
# directory of this run.
leftovers() {
  local pid
  [[ -f "$work/pids" ]] || return 0
  while read -r pid; do
    if [[ $(readlink "/proc/$pid/cwd" 2>/dev/null) == "$work"/* ]]; then
      echo "$pid"
    fi
  done <"$work/pids"
}

end() {
  trap - EXIT
  local pids tries
  mapfile -t pids < <(leftovers)
  if ((${#pids[@]} > 0)); then
    kill -TERM "${pids[@]}" 2>/dev/null || true
    for ((tries = 0; tries < 50; tries++)); do
      mapfile -t pids < <(leftovers)
      ((${#pids[@]} > 0)) || break
      sleep 0.2
    done
    ((${#pids[@]} == 0)) || kill -KILL "${pids[@]}" 2>/dev/null || true
  fi
  rm -rf "$work"
}

# Builds Flotilla and the load generator when it must, and makes the directory of this run.
prepare() {
  if ! JAVA_HOME=$(find_java); then
    echo "error: the benchmarks need a JDK $JAVA_WANTED; install one and set JAVA_HOME to it." >&2
    exit "$BAD_CONFIGURATION"
  fi
  export JAVA_HOME
  "$root/flotilla" --version >/dev/null
  "$root/flotilla" bench --help >/dev/null
  work=$(mktemp -d "$root/bench/target/work.XXXXXX")
  readonly work
  trap end EXIT
}

# Arguments: options of the JVM, the main class, its arguments.
run_program() {
  # No later start may build anything: that would take the processors from a measurement.
  export FLOTILLA_PREPARED=1 FLOTILLA_START_CACHE=off
  # In the background, so that this script hears a signal at once.
  "$JAVA_HOME/bin/java" -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -Dstdout.encoding=UTF-8 -Dstderr.encoding=UTF-8 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
    -cp "$lib/*" "$@" --root="$root" --work="$work" &
  local program=$!
  trap 'kill -TERM "$program" 2>/dev/null; wait "$program"; exit 130' INT TERM
  wait "$program"
}
