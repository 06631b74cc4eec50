#!/usr/bin/env bash
# Makes the Debian package from an archive, beside it, and prints its path. build.sh is the command to use.
#
#   deploy/packages/deb.sh ARCHIVE
set -euo pipefail
umask 022

here=$(CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
readonly here archive=${1:-}

if ! [[ "${archive##*/}" =~ ^flotilla-(.+)-linux-(x86_64|aarch64)(-jre)?\.tar\.gz$ ]]; then
  echo "error: expected an archive such as flotilla-VERSION-linux-x86_64.tar.gz, found '$archive'" >&2
  exit 2
fi
version=${BASH_REMATCH[1]//-/\~} arch=arm64 # for dpkg, 1.0~rc1 comes before 1.0
[[ "${BASH_REMATCH[2]}" == aarch64 ]] || arch=amd64
package=$(dirname "$archive")/flotilla_${version}_$arch.deb

tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
chmod 755 "$tree"
readonly home=$tree/opt/flotilla

mkdir -p "$home" "$tree/usr/bin"
tar -C "$home" -x -f "$archive" --strip-components=1 --no-same-owner
ln -s ../../opt/flotilla/flotilla "$tree/usr/bin/flotilla"
install -D -m 644 -t "$tree/usr/lib/systemd/system" "$home"/share/systemd/*.service
install -D -m 644 "$home/share/completion.bash" "$tree/usr/share/bash-completion/completions/flotilla"
install -D -m 644 "$home/LICENSE" "$tree/usr/share/doc/flotilla/copyright"
ln -s -t "$tree/usr/share/doc/flotilla" ../../../../opt/flotilla/{README.md,CHANGELOG.md,docs,examples}

if [[ -d "$home/runtime" ]]; then
  printf '\n%s\n' "The Java runtime is under the GPL, version 2, with the Classpath Exception: see /opt/flotilla/runtime/legal." \
    >>"$tree/usr/share/doc/flotilla/copyright"
fi

size=$(du -sk --apparent-size "$tree" | cut -f 1)
install -D -m 755 -t "$tree/DEBIAN" "$here"/debian/{preinst,postinst,prerm,postrm}
sed -e "s/@VERSION@/$version/" -e "s/@ARCH@/$arch/" -e "s/@SIZE@/$size/" "$here/debian/control" >"$tree/DEBIAN/control"
[[ ! -d "$home/runtime" ]] || sed -i '/^Recommends:/d' "$tree/DEBIAN/control" # it recommends only Java
(cd "$tree" && find opt usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum >DEBIAN/md5sums)

SOURCE_DATE_EPOCH=$(stat -c %Y "$home/flotilla") dpkg-deb --root-owner-group -Zzstd -z1 --build "$tree" "$package" >/dev/null
echo "$package"
