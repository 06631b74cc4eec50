#!/usr/bin/env bash
# Replaces the node pods of a release that run an old image or old settings, one at a time.
#
#   deploy/helm/rollout.sh NAMESPACE RELEASE [--all]      --all restarts the up-to-date pods too
#
# Each node waits for its turn with flotilla restart begin, which runs in a balancer's pod, and must catch up before the
# next one goes. Pods are evicted instead of deleted, so Kubernetes also refuses while a drain has taken another node.
# It is safe to interrupt and to repeat. ROLLOUT_TRIES limits the wait for each step; default 300 of 2 s.
set -euo pipefail

if (($# < 2 || $# > 3)) || [[ "${3:---all}" != --all ]]; then
  echo "usage: rollout.sh NAMESPACE RELEASE [--all]" >&2
  exit 2
fi
readonly namespace=$1 all=${3:-}
readonly nodes="app.kubernetes.io/instance=$2,app.kubernetes.io/component=node"
readonly balancers="app.kubernetes.io/instance=$2,app.kubernetes.io/component=balancer"
readonly patience=$((${ROLLOUT_TRIES:-300} * 2))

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

# restart ARGUMENT...
restart() {
  kubectl exec -n "$namespace" "$balancer" -- flotilla restart "$@" --cluster /etc/flotilla/cluster.yaml
}

# replace POD UID
replace() {
  retry "evict $1" evict "$1"
  retry "see $1 ready again" is_replaced "$1" "$2"
}

# replace_in_turn POD UID NODE
replace_in_turn() {
  restart begin "$3" --timeout "${patience}s" --for "$((3 * patience))s"
  # shellcheck disable=SC2064 # the name is meant to be expanded now
  trap "restart cancel $3 --timeout 10s || true" EXIT
  replace "$1" "$2"
  restart end "$3" --timeout "${patience}s"
  trap - EXIT
}

revisions=$(kubectl get statefulsets -n "$namespace" -l "$nodes" -o 'jsonpath={.items[*].status.updateRevision}')
readonly fields='{.status.conditions[?(@.type=="Ready")].status},{.metadata.name},{.metadata.uid},{.metadata.labels.controller-revision-hash},{.spec.containers[0].env[?(@.name=="NODE_NUMBER_BASE")].value}'
# Pods that are not ready sort first: the budget lets no other pod go until they are replaced.
pods=$(kubectl get pods -n "$namespace" -l "$nodes" -o "jsonpath={range .items[*]}$fields{\"\\n\"}{end}" | sort)
if [[ -z "$pods" ]]; then
  echo "error: the release $2 has no node pods in the namespace $namespace." >&2
  exit 1
fi

balancer=$(kubectl get deployments -n "$namespace" -l "$balancers" -o name)
# A balancer that helm upgrade is still replacing would end in the middle of a command.
kubectl rollout status -n "$namespace" "$balancer" --timeout "${patience}s"

while IFS=, read -r ready pod uid revision base <&3; do
  if [[ -n "$all" || " $revisions " != *" $revision "* ]]; then
    echo "replacing $pod"
    # A pod that is not ready counts for no majority, and without it the cluster may be unable to give turns.
    if [[ "$ready" == True ]]; then
      replace_in_turn "$pod" "$uid" "n$((base + 1 + ${pod##*-}))"
    else
      replace "$pod" "$uid"
    fi
  fi
done 3<<<"$pods"
echo "All nodes are up to date."
