#!/usr/bin/env bash
# Builds all that a release consists of. docs/start/install.md describes the files.
#
#   deploy/packages/build.sh [--arch ARCH] [--output DIR] [--built] [--image [OPTION...]]
#
#   --arch     x86_64 or aarch64. Default: this machine's. Packages for another one have no Java runtime
#   --output   the folder for the files. Default: target/packages
#   --built    runs no Maven, and packs what `mvn package` with -Prelease or -Pfull has made
#   --image    also builds the container image. What follows are options of deploy/docker/build.sh
set -euo pipefail
umask 022

here=$(CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
readonly here root

fail() {
  echo "error: $1" >&2
  exit "${2:-1}"
}

arch=$(uname -m) output="$root/target/packages" built="" image=""
while (($# > 0)) && [[ -z "$image" ]]; do
  case "$1" in
  --arch | --output)
    (($# > 1)) || fail "$1 needs a value" 2
    if [[ "$1" == --arch ]]; then arch=$2; else output=$2; fi
    shift
    ;;
  --built) built=1 ;;
  --image) image=1 ;;
  -h | --help) exec sed -n '2,/^set /s/^# \?//p' "${BASH_SOURCE[0]}" ;;
  *) fail "unknown option $1" 2 ;;
  esac
  shift
done

[[ "$arch" =~ ^(x86_64|amd64|aarch64|arm64)$ ]] || fail "the architecture must be x86_64 or aarch64, found $arch" 2
tools=(zip unzip dpkg-deb sha256sum)
[[ -n "$built" ]] || tools+=(mvn)
[[ -z "$image" ]] || tools+=(docker)
for tool in "${tools[@]}"; do
  command -v "$tool" >/dev/null || fail "$tool is not on the PATH"
done

if [[ -z "$built" ]]; then
  echo "Building Flotilla, without tests." >&2
  # From nothing, because jars and classes of an earlier build would be packed too.
  (cd "$root" && mvn -Prelease -Dmaven.test.skip clean package -pl tools/backup-plugins,client/test -am) >&2
fi
for made in {launcher,tools/backup-plugins}/target/flotilla/sbom.cdx.json target/repository; do
  [[ -e "$root/$made" ]] || fail "there is no $made; run this without --built"
done

# The files go to the output only when all are made.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

archive=$("$here/archive.sh" "$work" "$arch")
name=${archive##*/}
name=${name%-linux-*}
with_runtime=""
if [[ "$archive" == *"-linux-$(uname -m).tar.gz" ]]; then
  with_runtime=$("$here/runtime.sh" "$archive") || (($? == 3))
else
  echo "A Java runtime for $arch can be linked only on such a machine." >&2
fi
[[ -n "$with_runtime" ]] || echo "warning: these packages have no Java runtime, so they need Java 25." >&2
"$here/deb.sh" "${with_runtime:-$archive}" >/dev/null
cp "$root/launcher/target/flotilla/sbom.cdx.json" "$work/$name.cdx.json"
cp "$root/tools/backup-plugins/target/flotilla/sbom.cdx.json" "$work/$name-backup-plugins.cdx.json"

time=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || date +%s)}
pack() {
  (cd "$1" && find "$2" -type f | LC_ALL=C sort |
    tar -c --owner=0 --group=0 --numeric-owner --mode=644 --mtime="@$time" -T -) | gzip -1 -n
}
# A packaged chart is its folder in an archive, named after the chart and its version.
pack "$root/deploy/helm" flotilla >"$work/$name.tgz"
pack "$root/target" repository >"$work/$name-maven.tar.gz"

[[ -z "$image" ]] || "$root/deploy/docker/build.sh" --archive "$archive" "$@"

(cd "$work" && sha256sum flotilla* >SHA256SUMS)
mkdir -p "$output"
for file in "$work"/*; do
  mv "$file" "$output/"
  echo "$output/${file##*/}"
done
