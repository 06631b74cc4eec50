#!/usr/bin/env bash
# Builds the container image from the distribution that `mvn package` writes to launcher/target/flotilla.
#
#   deploy/docker/build.sh [--base IMAGE] [--jdk DIR] [--tag NAME] [--dist DIR] [--rehearse no]
#
#   --base   base image. Default: the Dockerfile's, which has Java
#   --jdk    a JDK 25 to put into the image, for a base without Java
#   --tag    name of the image. Default: flotilla:<version>
#   --dist   another distribution: a folder with lib/ and lib/backup/
#   --rehearse no   without the start caches: the build is two minutes shorter, every start slower
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
readonly here root

base="" jdk="" tag="" rehearse=yes dist="$root/launcher/target/flotilla"
while (($# > 0)); do
  (($# > 1)) || { echo "error: $1 needs a value" >&2; exit 2; }
  case "$1" in
  --base) base=$2 ;;
  --jdk) jdk=$2 ;;
  --tag) tag=$2 ;;
  --rehearse) rehearse=$2 ;;
  --dist) dist=$2 ;;
  *)
    echo "error: unknown option $1" >&2
    exit 2
    ;;
  esac
  shift 2
done

main_jar=$(compgen -G "$dist/lib/flotilla-launcher-*.jar" | head -n 1) || true
if [[ -z "$main_jar" ]]; then
  echo "error: there is no distribution in $dist; build it with: ./flotilla --version" >&2
  exit 1
fi
version=${main_jar##*/flotilla-launcher-}
version=${version%.jar}
tag=${tag:-flotilla:$version}

plugins="$dist/lib/backup"
if [[ "$dist" == "$root/launcher/target/flotilla" ]]; then
  plugins="$root/backup-plugins/target/flotilla/lib"
  [[ -n "${FLOTILLA_PREPARED:-}" ]] || "$root/flotilla" backup key --help >/dev/null # builds them when it must
fi
if ! compgen -G "$plugins/flotilla-backup-plugins-*.jar" >/dev/null; then
  echo "error: the libraries for S3 and encryption are not in $plugins" >&2
  exit 1
fi

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir -p "$context/lib/backup"
cp "$dist"/lib/*.jar "$context/lib/"
cp "$plugins"/*.jar "$context/lib/backup/"
cp "$root/LICENSE" "$root/flotilla" "$here/Dockerfile" "$here/start" "$here/probe" "$context/"
chmod 755 "$context" "$context/lib" "$context/lib/backup" "$context/flotilla" "$context/start" "$context/probe"
chmod 644 "$context/LICENSE" "$context"/lib/*.jar "$context"/lib/backup/*.jar

# The modules that Flotilla uses, and those for diagnosis (jcmd, JFR).
readonly modules=java.se,jdk.crypto.ec,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.net,jdk.unsupported,jdk.zipfs

# A runtime of those modules has a quarter of a JDK's size.
link_runtime() {
  [[ -x "$jdk/bin/jlink" ]] &&
    "$jdk/bin/jlink" --add-modules "$modules" --strip-debug --no-header-files --no-man-pages --compress zip-6 \
      --generate-cds-archive --output "$context/jdk"
}

# Copies the whole JDK without its developer files. Follows links, because packaged JDKs link to other folders.
copy_runtime() {
  mkdir "$context/jdk"
  tar -C "$jdk" -c -h --ignore-failed-read \
    --exclude=./jmods --exclude=./src.zip --exclude=./lib/src.zip --exclude=./lib/ct.sym \
    --exclude=./demo --exclude=./include --exclude=./man . |
    tar -C "$context/jdk" -x --no-same-owner
}

if [[ -n "$jdk" ]]; then
  [[ -x "$jdk/bin/java" ]] || { echo "error: there is no Java in $jdk" >&2; exit 1; }
  if ! link_runtime >&2; then
    echo "note: jlink failed for $jdk; the image gets the whole JDK." >&2
    rm -rf "$context/jdk"
    copy_runtime
  fi
  chmod -R a+rX "$context/jdk"
fi

arguments=(--build-arg "VERSION=$version" --build-arg "REHEARSE=$rehearse" --tag "$tag")
[[ -n "$base" ]] && arguments+=(--build-arg "BASE=$base")
docker build "${arguments[@]}" "$context"
echo "$tag"
