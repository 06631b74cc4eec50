# shellcheck shell=bash disable=SC2034,SC2154  # root, command_name, main_class, lib and backup_plugins are the script's
# The part of the flotilla script that only a checkout needs: it finds a program's jars, and builds them when their sources
# have changed. Packages do not have this file.

# Sets program, main_class, lib and backup_plugins for the script's arguments, and builds what these need.
use_checkout() {
  # bench and simulate have their own class paths, so that servers do not load their libraries.
  case "${1:-}" in
  bench) program=bench main_class=dev.flotilla.bench.BenchMain ;;
  simulate) program=verification/simulation main_class=dev.flotilla.simulation.SimulateCommand ;;
  *) program=launcher ;;
  esac
  lib="$root/$program/target/flotilla/lib"
  backup_plugins="$root/tools/backup-plugins/target/flotilla/lib"

  # A process that Flotilla starts is built already, and a rehearsal runs beside a cluster that uses the jars.
  [[ -z "${FLOTILLA_PREPARED:-}" && "$command_name" != rehearse ]] || return 0
  build_if_needed "$program" "$lib"
  # The plugins are built at their first use, so that the first start of a cluster does not wait for them.
  if needs_backup_plugins "$@"; then
    build_if_needed tools/backup-plugins "$backup_plugins"
  fi
}

# Whether the command names S3 or a key.
needs_backup_plugins() {
  local words=" $* "
  [[ "$command_name" =~ ^(backup|restore|undelete|recover)$ || ("$command_name" =~ ^(up|start)$ && "$words" == *" --restore"*) ]] &&
    [[ "$words" =~ s3://|\ --key[\ =]|\ backup\ key\  || -n "${FLOTILLA_BACKUP_KEY:-}" ]]
}

# Arguments: the module of a program, and the folder of its jars. The functions below work on these two, in the checkout.
build_if_needed() {
  local program=$1 lib=${2#"$root/"} caller=$PWD modules
  # The checksums of the jars and of the sources that they were built from. Its time is when these last matched the files.
  local manifest="${lib%/lib}/checksums"
  if (cd "$root" && needs_build); then
    cd "$root" || exit
    build
    cd "$caller" || exit
  fi
}

# --- What has changed ------------------------------------------------------------------------------

# Whether the jars were built from other sources than the present ones.
needs_build() {
  local program_jar
  program_jar=$(compgen -G "$lib/flotilla-${program##*/}-[0-9]*.jar") || return 0
  [[ -f "$program_jar" ]] || return 0 # there are several: a run of Maven has added another version's jars
  # Most commands end here, without reading a file.
  if [[ -f "$manifest" ]] && ! changed_since "$manifest" "$lib" .mvn pom.xml ./*/{pom.xml,src} ./*/*/{pom.xml,src} ./verification/*/*/src; then
    return 1
  fi
  ! check_jars "$lib"
}

# Whether the jars match the sources. If so, it writes the manifest. Argument: a file with the time of their build.
check_jars() {
  local next="$manifest.$$" now inputs status=0
  touch "$next" 2>/dev/null # before the files are read, so that no change is missed
  modules=$(modules_of "$program")
  inputs=$(inputs_of "$modules")
  now=$(checksums "$inputs" "$lib")
  if [[ "$(lines_of "$lib" <<<"$now")" == "$(lines_of "$lib" "$manifest")" ]]; then
    [[ "$now" == "$(<"$manifest")" ]] || status=1
  else
    # The jars are new, so only times can tell.
    # shellcheck disable=SC2086  # a list of paths without spaces
    ! changed_since "$1" $inputs || status=1
    if [[ "$1" == "$lib" ]]; then # they come from a plain run of Maven
      ! edited_during_maven || status=1
      [[ ! -f "$manifest" || "$(uncleaned_inputs <"$manifest")" == "$(uncleaned_inputs <<<"$now")" ]] || status=1
    fi
  fi
  if ((status == 0)) && [[ -f "$next" ]]; then
    echo "$now" >"$next.text" && touch -r "$next" "$next.text" && mv -f "$next.text" "$manifest"
  fi
  rm -f "$next"
  return "$status"
}

# Maven keeps the output of deleted messages and resources. This prints the checksums of the first and the paths of the second.
uncleaned_inputs() {
  awk '/\.proto$/; /\/src\/main\/resources\// { print $3 }'
}

# Whether a module's jar is missing, or older than one of its inputs. Maven collects the jars last, and `mvn verify` takes minutes.
edited_during_maven() {
  local module name jar
  for module in $modules; do
    name=${module#tools/} name=${name#verification/} name="$lib/flotilla-${name//\//-}"
    if jar=$(compgen -G "$name-[0-9]*.jar" || compgen -G "$name-core-[0-9]*.jar"); then
      # shellcheck disable=SC2046  # a list of paths without spaces
      [[ -z "$(find $(inputs_of "$module") -newer "$jar" -print -quit 2>/dev/null)" ]] || return 0
    elif [[ "$program" != tools/backup-plugins ]]; then # the plugins use the launcher's jars
      return 0
    fi
  done
  return 1
}

# Whether anything but tests in these paths has changed since the first file was modified. It compares the time of the
# last status change, which no tool sets back. A deletion changes that of the folder.
changed_since() {
  [[ -n "$(find "${@:2}" -path '*/src/test' -prune -o -cnewer "$1" -print -quit 2>/dev/null)" ]]
}

# Prints the folders of the modules that a module depends on, each after its own dependencies, and then the module's.
modules_of() {
  # shellcheck disable=SC2046  # a list of paths without spaces
  awk -F '[<>]' -v start="$1/pom.xml" '
    $2 == "artifactId" && $3 ~ /^flotilla-/ {
      if (FILENAME in uses) uses[FILENAME] = uses[FILENAME] " " $3
      else { uses[FILENAME] = ""; pom[$3] = FILENAME }
    }
    function visit(file,    names, count, i) {
      if (file == "" || seen[file]++) return
      count = split(uses[file], names, " ")
      for (i = 1; i <= count; i++) visit(pom[names[i]])
      sub("/pom.xml$", "", file)
      print file
    }
    END { visit(start) }' /dev/null $(sed -n 's,.*<module>\(.*\)</module>.*,\1/pom.xml,p' pom.xml 2>/dev/null)
}

# Prints the files and folders from which a list of modules is built.
inputs_of() {
  local module folder
  printf '%s\n' .mvn pom.xml
  for module in $1; do
    printf '%s\n' "$module/pom.xml" "$module/src/main"
    [[ "$module" != proto/* ]] || echo proto/src/main/protobuf
    for folder in "$module"/*/src/main; do
      [[ ! -d "$folder" || -e "${folder%/src/main}/pom.xml" ]] || echo "$folder"
    done
  done
}

# Prints a checksum, the size and the path of each file in some lists of paths. It skips what editors put beside Java files.
checksums() {
  # shellcheck disable=SC2068  # lists of paths without spaces
  find $@ -type f \( -name '*.java' -o ! -path '*/src/main/java/*' \) -exec cksum {} + 2>/dev/null | LC_ALL=C sort -u -k 3 || true
}

# Prints the checksums of the files in a list of paths, from a file or from standard input.
lines_of() {
  grep -sF " ${1//$'\n'/$'\n' }" "${@:2}" || true
}

# --- Building --------------------------------------------------------------------------------------

# Builds without tests and lint, in other folders than `mvn verify`. The jars are moved into place at the end, so a
# running cluster keeps the ones that it opened, and an interrupted build changes none.
build() {
  [[ -x "$JAVA_HOME/bin/javac" ]] || no_jdk
  local target="$program/target" began=$SECONDS inputs now
  local log="$root/$target/flotilla-build.log" made="$target/quick/flotilla/lib" start="$target/build.began"
  if ! mkdir -p "$target/flotilla" target 2>/dev/null || [[ ! -w "$target/flotilla" ]]; then
    echo "error: Flotilla has to be built, and $root/$target cannot be written to." >&2
    exit "$BAD_CONFIGURATION"
  fi
  # Only one build may run at a time. The compiler inherits the lock, because it outlives a script that is killed.
  if command -v flock >/dev/null; then
    exec 9>target/build.lock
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
  touch "$start"
  modules=$(modules_of "$program")
  inputs=$(inputs_of "$modules")
  now=$(checksums "$inputs" "$lib")
  trap 'exit 130' INT TERM
  recompile || run_maven

  touch -r "$start" "$made" "$made"/flotilla-*.jar
  rm -rf "$manifest" "$lib.old" "${lib%/lib}"/*.{aot,jsa}
  [[ ! -d "$lib" ]] || mv "$lib" "$lib.old"
  mv "$made" "$lib"
  rm -rf "$lib.old"
  # Sources that changed during the build are newer than the jars, and the next command builds again.
  check_jars "$start" || true
  trap - INT TERM
  exec 9>&-
  echo "Built in $((SECONDS - began)) s." >&2
}

# If only Java files were edited, compiles them and their users into a copy of the jars. Fails if Maven is needed.
recompile() {
  local paths edited work="${made%/lib}"
  paths=$(cut -d ' ' -f 3- <<<"$now")
  [[ -f "$manifest" && "$paths" == "$(cut -d ' ' -f 3- "$manifest")" ]] || return 1
  edited=$(grep -vxFf "$manifest" <<<"$now" | cut -d ' ' -f 3-)
  ! grep -qv '/src/main/java/' <<<"$edited" || return 1
  rm -rf "$work" && mkdir -p "$work" && cp -Rp "$lib" "$made" &&
    "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 .mvn/incremental/Recompile.java "$made" "$work" "$modules" "$edited" \
      <<<"$paths" >"$log" 2>&1
}

# Maven logs the names of modules and downloads, from which build_step tells what it is doing.
readonly MAVEN_PROGRESS=(
  -Dorg.slf4j.simpleLogger.log.org.apache.maven.cli.event.ExecutionEventLogger=info
  -Dorg.slf4j.simpleLogger.log.org.apache.maven.cli.transfer=info
)

# Maven judges by times, and leaves the output of deleted files. So it either skips a module or builds it from nothing.
run_maven() {
  local module status=0 maven
  if ! command -v mvn >/dev/null; then
    echo "error: the first start builds Flotilla with Maven (3.10 or newer), which is not on the PATH." \
      "Unpack it from https://maven.apache.org, and put its bin on the PATH." >&2
    exit "$BAD_CONFIGURATION"
  fi
  rm -rf "${made%/lib}"
  for module in $modules; do
    [[ -f "$module/target/quick/checksums" && "$(<"$module/target/quick/checksums")" == "$(module_checksums "$module")" ]] ||
      rm -rf "$module/target/quick"
  done
  MAVEN_OPTS="$(maven_defaults) ${MAVEN_OPTS:-}" \
    mvn -Dquick=incremental process-classes -pl "$program" -am "${MAVEN_PROGRESS[@]}" >"$log" 2>&1 &
  maven=$!
  trap 'kill "$maven" 2>/dev/null || true; wait "$maven" || true; exit 130' INT TERM
  while [[ -t 2 ]] && kill -0 "$maven" 2>/dev/null; do
    printf '\r\033[K  %d s  %s' "$((SECONDS - began))" "$(build_step "$log")" >&2
    sleep 0.5
  done
  [[ -t 2 ]] && printf '\r\033[K' >&2
  wait "$maven" || status=$?
  trap 'exit 130' INT TERM
  if ((status == 0)) || grep -q 'Compilation failure' "$log"; then
    keep_modules
  fi
  if ((status != 0)); then
    echo "error: the build failed; from $log:" >&2
    { grep -E '^\[ERROR' "$log" || tail -n 20 "$log"; } | sed -e '/\[Help 1\]/Q' | head -n 20 >&2
    exit 1
  fi
}

# Writes the checksums of the modules that Maven has packed, unless sources changed meanwhile.
keep_modules() {
  local module
  # shellcheck disable=SC2086  # a list of paths without spaces
  ! changed_since "$start" $inputs || return 0
  for module in $modules; do
    [[ ! -d "$module/target/quick/maven-archiver" ]] || module_checksums "$module" >"$module/target/quick/checksums"
  done
}

# Prints the checksums of a module's inputs, of its dependencies' inputs, and of its output.
module_checksums() {
  lines_of "$(inputs_of "$(modules_of "$1")")" <<<"$now"
  checksums "$1/target/quick/classes" "$1/target/quick/*.jar"
}

# javac runs inside Maven. With few cores, the optimising JIT compiler takes more time from it than it saves.
# javac keeps its trees until a module is done, so they are tenured at once. Huge pages speed up its walks through them.
# The user's own collector or heap would conflict with these options. Maven's start files may set them too.
maven_defaults() {
  local options
  (($(nproc 2>/dev/null || echo 4) >= 4)) || printf '%s ' -XX:TieredStopAtLevel=1
  read_options "${JAVA_TOOL_OPTIONS:-}" "${JDK_JAVA_OPTIONS:-}" "${MAVEN_OPTS:-}" "${_JAVA_OPTIONS:-}" \
    "$(sed 's/#.*//' /etc/mavenrc /usr/local/etc/mavenrc "${HOME:-}/.mavenrc" 2>/dev/null)"
  [[ ! "$options" =~ $COLLECTOR_OPTION ]] || return 0
  printf '%s ' -XX:+UseParallelGC -XX:+AlwaysTenure
  ! has_huge_pages || printf '%s ' -XX:+UseTransparentHugePages
  [[ "$options" =~ -Xm[sxn]|HeapSize=|RAM ]] || printf '%s ' -Xmn512m -Xmx1536m
}

# What Maven is doing, by the end of its log.
build_step() {
  tail -n 50 "$1" 2>/dev/null | sed -n \
    -e 's/^\[INFO\] Building \(Flotilla.*\) [0-9].*/compiling \1/p' \
    -e 's/^.*Downloading from .*\/\([^/]*\)$/downloading \1/p' | tail -n 1 | cut -c 1-70
}
