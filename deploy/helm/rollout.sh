#!/usr/bin/env bash
# Replaces the node pods of a release that run an old image or old settings, one at a time.
#
#   deploy/helm/rollout.sh NAMESPACE RELEASE [--all]      --all restarts the up-to-date pods too
#
# It evicts pods instead of deleting them, so Kubernetes refuses while any other node is not ready, also when a drain runs
# at the same time. It is safe to interrupt and to repeat. ROLLOUT_TRIES limits the wait for each step; default 300 of 2 s.
set -euo pipefail

if (($# < 2 || $# > 3)) || [[ "${3:---all}" != --all ]]; then
  echo "usage: rollout.sh NAMESPACE RELEASE [--all]" >&2
  exit 2
fi
readonly namespace=$1 all=${3:-}
readonly nodes="app.kubernetes.io/instance=$2,app.kubernetes.io/component=node"

# retry WHAT COMMAND...
retry() {
  local what=$1 tries output
  shift
  for ((tries = ${ROLLOUT_TRIES:-300}; tries > 0; tries--)); do
    output=$("$@" 2>&1) && return
    ((tries == 1)) || sleep "${ROLLOUT_PAUSE:-2}"
  done
  echo "error: gave up waiting to $what. ${output}" >&2
  echo "No other pod was touched. See flotilla status, and repeat the command." >&2
  exit 1
}

evict() {
  printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"}}' "$1" "$namespace" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f -
}

# is_replaced POD UID
is_replaced() {
  local now
  now=$(kubectl get pod "$1" -n "$namespace" -o 'jsonpath={.metadata.uid} {.status.conditions[?(@.type=="Ready")].status}')
  [[ "$now" == *' True' && "$now" != "$2 "* ]]
}

revisions=$(kubectl get statefulsets -n "$namespace" -l "$nodes" -o 'jsonpath={.items[*].status.updateRevision}')
readonly fields='{.status.conditions[?(@.type=="Ready")].status},{.metadata.name},{.metadata.uid},{.metadata.labels.controller-revision-hash}'
# Pods that are not ready sort first: the budget lets no other pod go until they are replaced.
pods=$(kubectl get pods -n "$namespace" -l "$nodes" -o "jsonpath={range .items[*]}$fields{\"\\n\"}{end}" | sort)
if [[ -z "$pods" ]]; then
  echo "error: the release $2 has no node pods in the namespace $namespace." >&2
  exit 1
fi

while IFS=, read -r _ pod uid revision <&3; do
  if [[ -n "$all" || " $revisions " != *" $revision "* ]]; then
    echo "replacing $pod"
    retry "evict $pod" evict "$pod"
    retry "see $pod ready again" is_replaced "$pod" "$uid"
  fi
done 3<<<"$pods"
echo "All nodes are up to date."
