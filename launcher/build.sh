# shellcheck shell=bash disable=SC2034,SC2154  # root, command_name, main_class, lib and backup_plugins are the script's
# The part of the flotilla script that only a checkout needs: it finds a program's jars, and builds them when their sources
# have changed. Packages do not have this file.

# Sets program, main_class, lib and backup_plugins for the script's arguments, and builds what these need.
use_checkout() {
  # bench and simulate have their own class paths, so that servers do not load their libraries.
  case "${1:-}" in
  bench) program=bench main_class=dev.flotilla.bench.BenchMain ;;
  simulate) program=simulation main_class=dev.flotilla.simulation.SimulateCommand ;;
  *) program=launcher ;;
  esac
  lib="$root/$program/target/flotilla/lib"
  backup_plugins="$root/backup-plugins/target/flotilla/lib"

  # A process that Flotilla starts is built already, and a rehearsal runs beside a cluster that uses the jars.
  [[ -z "${FLOTILLA_PREPARED:-}" && "$command_name" != rehearse ]] || return 0
  build_if_needed "$program" "$lib"
  # The plugins are built at their first use, so that the first start of a cluster does not wait for them.
  if needs_backup_plugins "$@"; then
    build_if_needed backup-plugins "$backup_plugins"
  fi
}

# Whether the command names S3 or a key.
needs_backup_plugins() {
  local words=" $* "
  [[ "$command_name" =~ ^(backup|restore|undelete|recover)$ || ("$command_name" =~ ^(up|start)$ && "$words" == *" --restore"*) ]] &&
    [[ "$words" =~ s3://|\ --key[\ =]|\ backup\ key\  || -n "${FLOTILLA_BACKUP_KEY:-}" ]]
}

# Arguments: the module of a program, and the folder of its jars. The functions below work on these two.
build_if_needed() {
  local program=$1 lib=$2
  if needs_build; then
    build
  fi
}

# Whether a source of a module in the class path is newer than the program's jar.
needs_build() {
  local jar module program_jar sources=("$root/pom.xml")
  program_jar=$(compgen -G "$lib/flotilla-$program-[0-9]*.jar") || return 0
  [[ -f "$program_jar" ]] || return 0 # there are several: a run of Maven has added another version's jars
  for jar in "$lib"/flotilla-*.jar; do
    module=${jar##*/flotilla-}
    module=${module%-[0-9]*.jar}
    module=${module%-core}
    sources+=("$root/$module/pom.xml" "$root/$module"/{src,*/src}/main)
  done
  [[ -n "$(find "${sources[@]}" -newer "$program_jar" -print -quit 2>/dev/null)" ]]
}

# Maven logs the names of modules and downloads, from which build_step tells what it is doing.
readonly MAVEN_PROGRESS=(
  -Dorg.slf4j.simpleLogger.log.org.apache.maven.cli.event.ExecutionEventLogger=info
  -Dorg.slf4j.simpleLogger.log.org.apache.maven.cli.transfer=info
)

# Builds without tests and lint, in other folders than `mvn verify`. The jars are moved into place at the end, so a
# running cluster keeps the ones that it opened.
build() {
  [[ -x "$JAVA_HOME/bin/javac" ]] || no_jdk
  if ! command -v mvn >/dev/null; then
    echo "error: the first start builds Flotilla with Maven (3.8.7 or newer), which is not on the PATH." \
      "Install it, for instance with: apt install maven" >&2
    exit "$BAD_CONFIGURATION"
  fi
  local target="$root/$program/target" began=$SECONDS status=0 maven
  local log="$target/flotilla-build.log" made="$target/quick/flotilla/lib"
  if ! mkdir -p "$target/flotilla" "$root/target" 2>/dev/null || [[ ! -w "$target/flotilla" ]]; then
    echo "error: Flotilla has to be built, and $target cannot be written to." >&2
    exit "$BAD_CONFIGURATION"
  fi
  # Only one build may run at a time.
  if command -v flock >/dev/null; then
    exec 9>"$root/target/build.lock"
    if ! flock -n 9; then
      echo "Waiting for another build." >&2
      flock 9
    fi
    if ! needs_build; then
      exec 9>&-
      return 0
    fi
  fi
  echo "Building Flotilla (once, and after changes; log: $log)" >&2
  rm -rf "$root"/*/target/quick # code generated from messages that are gone would not compile
  touch "$target/build.began"
  (cd "$root" && MAVEN_OPTS="$(maven_defaults) ${MAVEN_OPTS:-}" \
    exec mvn -Dquick process-classes -pl "$program" -am "${MAVEN_PROGRESS[@]}") >"$log" 2>&1 9>&- &
  maven=$!
  trap 'discard_build "$maven"; exit 130' INT TERM
  while [[ -t 2 ]] && kill -0 "$maven" 2>/dev/null; do
    printf '\r\033[K  %d s  %s' "$((SECONDS - began))" "$(build_step "$log")" >&2
    sleep 0.5
  done
  [[ -t 2 ]] && printf '\r\033[K' >&2
  wait "$maven" || status=$?
  if ((status != 0)); then
    discard_build "$maven"
    echo "error: the build failed; from $log:" >&2
    { grep -E '^\[ERROR' "$log" || tail -n 20 "$log"; } | sed -e '/\[Help 1\]/Q' | head -n 20 >&2
    exit 1
  fi
  # Sources that changed during the build are newer than the program.
  touch -r "$target/build.began" "$made"/flotilla-"$program"-[0-9]*.jar
  rm -rf "$lib.old" "${lib%/lib}"/*.{aot,jsa}
  [[ ! -d "$lib" ]] || mv "$lib" "$lib.old"
  mv "$made" "$lib"
  rm -rf "$lib.old"
  trap - INT TERM
  exec 9>&-
  echo "Built in $((SECONDS - began)) s." >&2
}

# javac runs inside Maven, on one core. .mvn/jvm.config limits inlining, so that the JIT finishes early.
# javac keeps its trees until a module is done, so they are tenured at once. Huge pages speed up its walks through them.
# The user's own collector or heap would conflict with these options. Maven's start files may set them too.
maven_defaults() {
  local options
  read_options "${JAVA_TOOL_OPTIONS:-}" "${JDK_JAVA_OPTIONS:-}" "${MAVEN_OPTS:-}" "${_JAVA_OPTIONS:-}" \
    "$(sed 's/#.*//' /etc/mavenrc /usr/local/etc/mavenrc "${HOME:-}/.mavenrc" 2>/dev/null)"
  [[ ! "$options" =~ $COLLECTOR_OPTION ]] || return 0
  printf '%s ' -XX:+UseParallelGC -XX:+AlwaysTenure
  ! has_huge_pages || printf '%s ' -XX:+UseTransparentHugePages
  [[ "$options" =~ -Xm[sxn]|HeapSize=|RAM ]] || printf '%s ' -Xmn512m -Xmx1536m
}

# Stops Maven and deletes its partial output.
discard_build() {
  kill "$1" 2>/dev/null || true
  wait "$1" 2>/dev/null || true
  rm -rf "$root"/*/target/quick
}

# What Maven is doing, by the end of its log.
build_step() {
  tail -n 50 "$1" 2>/dev/null | sed -n \
    -e 's/^\[INFO\] Building \(Flotilla.*\) [0-9].*/compiling \1/p' \
    -e 's/^.*Downloading from .*\/\([^/]*\)$/downloading \1/p' | tail -n 1 | cut -c 1-70
}
