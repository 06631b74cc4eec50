#!/usr/bin/env bash
# Builds the container image from the archive.
#
#   deploy/docker/build.sh [--base IMAGE] [--jdk DIR] [--tag NAME] [--archive FILE | --dist DIR] [--rehearse no]
#
#   --base   base image. Default: the Dockerfile's, which has Java
#   --jdk    a JDK 25 to put into the image, for a base without Java
#   --tag    name of the image. Default: flotilla:<version>
#   --archive   one of deploy/packages/build.sh. Default: an archive of this checkout's build
#   --dist   makes the archive from a folder with lib/ and lib/backup/
#   --rehearse no   without the start caches: the build is two minutes shorter, every start slower
set -euo pipefail

here=$(CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
readonly here root

base="" jdk="" tag="" rehearse=yes archive="" dist=""
while (($# > 0)); do
  (($# > 1)) || { echo "error: $1 needs a value" >&2; exit 2; }
  case "$1" in
  --base) base=$2 ;;
  --jdk) jdk=$2 ;;
  --tag) tag=$2 ;;
  --rehearse) rehearse=$2 ;;
  --archive) archive=$2 ;;
  --dist) dist=$2 ;;
  *)
    echo "error: unknown option $1" >&2
    exit 2
    ;;
  esac
  shift 2
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [[ -z "$archive" ]]; then
  [[ -n "$dist${FLOTILLA_PREPARED:-}" ]] || "$root/flotilla" backup key --help >/dev/null # builds all that it must
  archive=$("$root/deploy/packages/archive.sh" "$work" "" "$dist")
fi

readonly context=$work/context
mkdir -p "$context/flotilla"
tar -C "$context/flotilla" -x -p -f "$archive" --strip-components=1 --no-same-owner
chmod 755 "$context/flotilla"
cp "$here/Dockerfile" "$context/flotilla/LICENSE" "$context/"

if ! main_jar=$(compgen -G "$context/flotilla/lib/flotilla-launcher-*.jar"); then
  echo "error: $archive is not an archive of Flotilla" >&2
  exit 1
fi
version=${main_jar##*/flotilla-launcher-}
version=${version%.jar}
tag=${tag:-flotilla:$version}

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
