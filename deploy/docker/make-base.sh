#!/usr/bin/env bash
# Builds a minimal base image from Debian packages, for machines without an image registry.
#
#   deploy/docker/make-base.sh [NAME]        default: flotilla-base:bookworm
#
#   SUITE    the Debian release. Default: bookworm
#   MIRROR   source of the packages. Default: debootstrap's
#
# Needs root, debootstrap and a running container engine. Does nothing if the image exists. The image has no Java: use
# build.sh --jdk.
set -euo pipefail

readonly suite=${SUITE:-bookworm}
readonly name=${1:-flotilla-base:$suite}

if docker image inspect "$name" >/dev/null 2>&1; then
  echo "$name"
  exit 0
fi
if ! command -v debootstrap >/dev/null; then
  echo "error: debootstrap is not on the PATH. Install it, for instance with: apt install debootstrap" >&2
  exit 1
fi

directory=$(mktemp -d)
# One file system only: an interrupted debootstrap may leave /proc mounted in the folder.
trap 'rm -rf --one-file-system "$directory"' EXIT
chmod 755 "$directory"

# Print only the image name to standard output.
debootstrap --variant=minbase "$suite" "$directory" ${MIRROR:+"$MIRROR"} >&2
tar -C "$directory" -c --exclude='./proc/*' --exclude='./sys/*' --exclude='./dev/*' \
  --exclude='./var/cache/apt/archives/*.deb' --exclude='./var/lib/apt/lists/*' . |
  docker import - "$name" >&2
echo "$name"
