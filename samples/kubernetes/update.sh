#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Replaces the outdated pods of the StatefulSet kv one by one, in the current namespace of kubectl.
# A pod goes only while every group keeps its quorum without it. The script may be run again.
set -eu

timeout=${1:-600}
case $timeout in
  *[!0-9]* | 0*)
    echo "usage: update.sh [SECONDS], the longest wait for each step; 600 by default" >&2
    exit 2
    ;;
esac

field() { kubectl get statefulset kv -o "jsonpath={$1}"; }

# pods SELECTOR: a line "READY NAME UID" for each pod, those that are not ready first.
pods() {
  lines=$(kubectl get pods -l "app=kv,$1" --no-headers -o \
    'custom-columns=:.status.conditions[?(@.type=="Ready")].status,:.metadata.name,:.metadata.uid') ||
    return
  echo "$lines" | LC_ALL=C sort -b -k 1,1 -k 2,2r
}

# await COMMAND...: repeats the command until it succeeds. The command sets $why when it fails.
await() {
  end=$(($(date +%s) + timeout))
  until "$@"; do
    if [ "$(date +%s)" -ge "$end" ]; then
      echo "the update has stopped: $why" >&2
      exit 1
    fi
    sleep 1
  done
}

is_observed() {
  why="the controller has not seen the new template"
  [ "$(field .status.observedGeneration)" -ge "$generation" ] 2>/dev/null
}

# A pod that a ready node does not list has no vote: it is pending, or has never joined.
can_stop() {
  why="no ready pod tells whether $pod can stop"
  for asked in $(pods app | awk '$1 == "True" { print $2 }'); do
    status=$(kubectl exec "$asked" -- sh /config/kv status 2>/dev/null) || continue
    echo "$status" | grep -q '^ready: yes' || continue
    echo "$status" | grep -q '^can_stop\.' || continue
    why=$(echo "$status" | grep "^can_stop\.$pod: ") || return 0
    [ "$why" = "can_stop.$pod: yes" ]
    return
  done
  return 1
}

# Unlike a deletion, an eviction heeds the disruption budget: a machine may be drained meanwhile.
evict() {
  can_stop || return
  why=$(printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$pod" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" -f - 2>&1)
}

is_replaced() {
  why="the new $pod is not ready"
  pods "statefulset.kubernetes.io/pod-name=$pod" | grep -v "$uid" | grep -q '^True'
}

namespace=$(field .metadata.namespace)
generation=$(field .metadata.generation)
pause=$(field .spec.minReadySeconds)
await is_observed

while :; do
  revision=$(field .status.updateRevision)
  outdated=$(pods "controller-revision-hash!=$revision")
  [ -n "$outdated" ] || break
  read -r _ pod uid <<END
$outdated
END
  await evict
  echo "$pod is replaced"
  await is_replaced
  sleep "${pause:-0}"
done
echo "all pods are up to date"
