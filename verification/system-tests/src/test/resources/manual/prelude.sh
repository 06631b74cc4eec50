# shellcheck shell=bash
# What the manual's commands find in ManualIT. Variables: WORK, ROOT and ETCD.
set -o pipefail

# Hands the command to the JVM that runs the cluster. In a pipeline, the second one waits for the first one's end.
flotilla() {
  if [[ "$1" == node ]]; then
    start_node "$@"
    return
  fi
  # A second cluster starts with the usual timeouts for elections, which are shorter than the test's.
  if [[ "$1" == start ]]; then
    env -u FLOTILLA_TIMINGS_ELECTION_TIMEOUT_MIN -u FLOTILLA_TIMINGS_ELECTION_TIMEOUT_MAX "$ROOT/flotilla" "$@"
    return
  fi
  local input code
  input=$(mktemp -p "$WORK")
  cat >"$input"
  mv "$input" "$WORK/in"
  printf '%s\0' "$@" >"$WORK/arguments"
  printf %s "${FLOTILLA_TOKEN:-}" >"$WORK/token"
  read -r code <"/dev/tcp/127.0.0.1/$(<"$WORK/port")"
  cat "$WORK/err" >&2
  cat "$WORK/out"
  return "$code"
}

# A node runs until it is stopped, so it gets a process. This returns when the cluster lists it.
start_node() {
  "$ROOT/flotilla" "$@" >"$WORK/$2.out" 2>&1 &
  echo $! >>"$WORK/pids"
  until [[ "$(flotilla nodes -o json 2>&1)" == *"\"name\":\"$2\""* ]]; do
    kill -0 $! || { cat "$WORK/$2.out" && return 1; }
    sleep 0.2
  done
}

# An HTTP error fails the command, with exit code 22. A stream (-N) is ended after its first event.
curl() {
  if [[ "$1" != -N ]]; then
    command curl --noproxy '*' --silent --show-error --fail-with-body "$@"
    return
  fi
  : >"$WORK/stream"
  command curl --noproxy '*' --silent --show-error --fail "$@" >"$WORK/stream" &
  until [[ -s "$WORK/stream" ]]; do
    kill -0 $! || return 1
    sleep 0.05
  done
  kill $!
  cat "$WORK/stream"
}

etcdctl() {
  [[ " $* " == *" --endpoints"* ]] || set -- --endpoints "$ETCD" "$@"
  command etcdctl --dial-timeout 2m --command-timeout 2m "$@"
}

if ! type -P nc >/dev/null; then
  nc() { { cat >&3 && cat <&3; } 3<>"/dev/tcp/$1/$2"; }
fi

# Keeps a command's exit code, and the token that it printed for the pages' flotilla_...
finished() {
  echo "$1" >"$2.code"
  LAST_TOKEN=$(grep -o 'FLOTILLA_TOKEN=[A-Za-z0-9_-]*' "$2.out" | cut -d= -f2 || echo "${LAST_TOKEN:-}")
}
