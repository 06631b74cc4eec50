# shellcheck shell=bash
# What the manual's steps for root find in PackagesIT. They change only the folder ROOT, which stands for /.
PATH=$ROOT/usr/local/bin:$ROOT/usr/bin:$PATH

# The package's scripts get the folder as DPKG_ROOT. It has none of the packages that this one depends on.
apt() {
  [[ "$1" == install ]] &&
    dpkg --root="$ROOT" --log="$ROOT/dpkg.log" --force-script-chrootless,depends,unsafe-io --install "$2"
}

# The owner is a user of ROOT, whom this machine does not know.
install() {
  local words=() word
  for word in "$@"; do
    [[ "${words[*]: -1}" != -o ]] || word=$(grep "^$word:" "$ROOT/etc/passwd" | cut -d : -f 3)
    words+=("$word")
  done
  command install "${words[@]}"
}

systemd-sysusers() { command systemd-sysusers --root="$ROOT" "$@"; }
systemd-tmpfiles() { command systemd-tmpfiles --root="$ROOT" "$@"; }

# No systemd runs in ROOT, so none has to read its units again.
systemctl() { [[ "$*" == daemon-reload ]]; }
