#!/usr/bin/env bash
# Packs the jars that are built already into the archive for Linux, and prints its path. build.sh is the command to use.
#
#   deploy/packages/archive.sh OUTPUT [ARCH [DIST]]
#
#   OUTPUT   the folder for the archive
#   ARCH     x86_64 or aarch64. Default: this machine's
#   DIST     a folder with lib/ and lib/backup/. Default: the build of this checkout
set -euo pipefail
umask 022

here=$(CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
readonly here root

fail() {
  echo "error: $1" >&2
  exit "${2:-1}"
}

(($# >= 1)) || fail "name the folder for the archive" 2
output=$1 arch=${2:-$(uname -m)}
lib="$root/launcher/target/flotilla/lib" plugins="$root/tools/backup-plugins/target/flotilla/lib"
[[ -z "${3:-}" ]] || lib="$3/lib" plugins="$3/lib/backup"

# How RocksDB and Netty name their libraries for Linux with glibc.
case "$arch" in
x86_64 | amd64) arch=x86_64 native='(linux64|_x86_64)\.so$' ;;
aarch64 | arm64) arch=aarch64 native='(linux-aarch64|_aarch_64)\.so$' ;;
*) fail "the architecture must be x86_64 or aarch64, found $arch" 2 ;;
esac
{ command -v zip && command -v unzip; } >/dev/null || fail "zip and unzip must be on the PATH: apt install zip unzip"

main_jars=("$lib"/flotilla-launcher-*.jar)
[[ -f "${main_jars[0]}" ]] || fail "there is no build in $lib; make it with: ./flotilla --version"
((${#main_jars[@]} == 1)) || fail "$lib has jars of several versions; delete it and build again"
compgen -G "$plugins/flotilla-backup-plugins-*.jar" >/dev/null || fail "the libraries for S3 and encryption are not in $plugins"
version=${main_jars[0]##*/flotilla-launcher-}
version=${version%.jar}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
readonly name=flotilla-$version
readonly home=$work/$name

install -D -m 644 -t "$home/lib" "$lib"/*.jar
install -D -m 644 -t "$home/lib/backup" "$plugins"/*.jar
install -m 755 -t "$home" "$root/flotilla" "$root"/deploy/docker/{start,probe}
install -m 644 -t "$home" "$root"/{LICENSE,README.md,CHANGELOG.md}
tar -C "$root" -c --mode=u=rwX,go=rX --exclude='.*' --exclude=__pycache__ --exclude=node_modules --exclude=target docs examples |
  tar -C "$home" -x --no-same-owner
install -D -m 644 -t "$home/share" "$here/cluster.yaml"
install -D -m 644 -t "$home/share/systemd" "$root"/deploy/systemd/*
install -D -m 644 -t "$home/share/haproxy" "$root"/deploy/haproxy/*
install -D -m 644 -t "$home/share/prometheus" "$root"/deploy/prometheus/rules/*
install -D -m 644 -t "$home/share/grafana" "$root"/deploy/grafana/dashboards/*
env -u FLOTILLA_PREPARED "$home/flotilla" completion bash >"$home/share/completion.bash"

# The pages are written for a checkout. Here its jars and HAProxy's file lie elsewhere, and a link to a source is only text.
while IFS= read -r -d '' page; do
  sed -i -e 's,launcher/target/flotilla/lib/,lib/,g' -e 's,\(]([./]*\)deploy/haproxy/,\1share/haproxy/,g' "$page"
  while IFS= read -r link; do
    [[ -e "${page%/*}/$link" ]] || sed -i -z -E "s,\[([^][]*)\]\(${link//./\\.}(#[^)]*)?\),\1,g" "$page"
  done < <(grep -oE '\]\([[:alnum:]_./-]+[)#]' "$page" | sed -E 's/^..(.*).$/\1/' | sort -u)
done < <(find "$home" -name '*.md' -print0)

# A jar whose native libraries are all for other platforms is left out. Any other loses those libraries.
for jar in "$home"/lib/*.jar "$home"/lib/backup/*.jar; do
  libraries=$(unzip -Z1 "$jar" | grep -E '\.(so|dll|dylib|jnilib)$') || continue
  foreign=$(grep -vE "$native" <<<"$libraries") || continue
  if [[ "$foreign" != "$libraries" ]]; then
    zip -q -d "$jar" -@ <<<"$foreign"
  elif unzip -Z1 "$jar" | grep -v module-info | grep '\.class$' >/dev/null; then
    fail "${jar##*/} has no native library for $arch"
  else
    rm "$jar"
  fi
done

# With the commit's time and a fixed order, one commit gives one archive. Jars are compressed already.
time=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || date +%s)}
mkdir -p "$output"
tar -C "$work" -c --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$time" "$name" | gzip -1 -n >"$work/archive"
mv "$work/archive" "$output/$name-linux-$arch.tar.gz"
echo "$output/$name-linux-$arch.tar.gz"
