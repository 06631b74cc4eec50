#!/usr/bin/env bash
# Makes a copy of an archive that also has a Java runtime, beside it, and prints its path. build.sh is the command to use.
# The runtime is linked from the JDK that the flotilla script finds, so the archive must be for this machine's architecture.
# The exit code is 3 if that JDK has neither JMOD files nor a linkable run-time image (JEP 493).
#
#   deploy/packages/runtime.sh ARCHIVE
set -euo pipefail
umask 022

# Java SE and the JDK's modules that the libraries use, then those for diagnosis: jcmd, JFR and JMX.
readonly MODULES=java.se,jdk.charsets,jdk.httpserver,jdk.naming.dns,jdk.net,jdk.security.auth,jdk.unsupported,jdk.zipfs
readonly DIAGNOSIS=jdk.jcmd,jdk.jfr,jdk.management,jdk.management.agent,jdk.management.jfr

fail() {
  echo "error: $1" >&2
  exit "${2:-1}"
}

readonly archive=${1:-}
[[ "${archive##*/}" =~ ^(flotilla-.+)-linux-$(uname -m)\.tar\.gz$ ]] ||
  fail "expected an archive such as flotilla-VERSION-linux-$(uname -m).tar.gz, found '$archive'" 2
readonly name=${BASH_REMATCH[1]} output=${archive%.tar.gz}-jre.tar.gz

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -C "$work" -x -f "$archive" --no-same-owner
readonly script=$work/$name/flotilla runtime=$work/$name/runtime

settings=$(FLOTILLA_JAVA_OPTS=-XshowSettings:properties env -u FLOTILLA_PREPARED "$script" --version 2>&1) ||
  fail "${settings#error: }"
jdk=$(sed -n 's/^ *java\.home = //p' <<<"$settings")
if [[ ! -d "$jdk/jmods" && "$("$jdk/bin/jlink" -J-Duser.language=en --help 2>&1)" != *"run-time image enabled"* ]]; then
  echo "$jdk cannot link a Java runtime. Set JAVA_HOME to a JDK that can, such as one from https://adoptium.net." >&2
  exit 3
fi

# The classes stay uncompressed, so that commands start faster.
"$jdk/bin/jlink" --add-modules "$MODULES,$DIAGNOSIS" --no-header-files --no-man-pages --output "$runtime" >&2
# The start cache of short commands builds on this archive of the JDK's own classes.
env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS "$runtime/bin/java" -Xshare:dump -Xmx128m -XX:+UseG1GC >/dev/null

# Some distributions remove the licence from their JDK's modules.
[[ -s "$runtime/legal/java.base/LICENSE" ]] || install -D -m 644 /usr/share/common-licenses/GPL-2 "$runtime/legal/java.base/LICENSE" ||
  fail "$jdk has no licence to pass on; set JAVA_HOME to another JDK"
[[ ! -f "$jdk/NOTICE" ]] || cp "$jdk/NOTICE" "$runtime/legal/"
# These lines say who built the runtime, and from which sources.
grep -E '^(IMPLEMENTOR|JAVA_RUNTIME_VERSION|SOURCE)' "$jdk/release" >>"$runtime/release" || true

tar -C "$work" -c --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w --mtime="$script" "$name" | gzip -1 -n >"$work/archive"
mv "$work/archive" "$output"
echo "$output"
