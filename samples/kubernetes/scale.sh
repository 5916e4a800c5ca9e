#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Scales the StatefulSet kv, in the current namespace of kubectl. Pods that are to go are drained
# first. If that fails, nothing is scaled.
set -eu

wanted=${1:-}
case $wanted in
  '' | *[!0-9]* | 0* | 1 | 2)
    echo "usage: scale.sh PODS, which are 3 or more" >&2
    exit 2
    ;;
esac
now=$(kubectl get statefulset kv -o 'jsonpath={.spec.replicas}:{.metadata.annotations.recovering}')
case $now in
  *:?*)
    echo "a recovery is under way: end it with recovery.sh join" >&2
    exit 1
    ;;
esac
now=${now%:*}

# drain FROM TO OPTION...: the pods from one number up to, but without, another one.
# The command runs in the first of the three seeds that answers.
drain() {
  number=$1 end=$2
  shift 2
  while [ "$number" -lt "$end" ]; do
    set -- "$@" "kv-$number"
    number=$((number + 1))
  done
  for pod in kv-0 kv-1 kv-2; do
    if kubectl exec "$pod" -- sh /config/kv status >/dev/null; then
      kubectl exec "$pod" -- sh /config/kv drain "$@"
      return
    fi
  done
  echo "none of kv-0, kv-1 and kv-2 answers" >&2
  return 1
}

# An earlier run may have drained the pods that come back.
if [ "$wanted" -lt "$now" ]; then
  drain "$wanted" "$now" --allow-unknown --timeout 3600
elif [ "$wanted" -gt "$now" ] && [ "$now" -ge 3 ]; then
  drain "$now" "$wanted" --undo
fi
kubectl scale statefulset kv --current-replicas="$now" --replicas="$wanted"

# Below three pods the cluster may not have run, so it hears of that only now.
if [ "$now" -lt 3 ] && [ "$wanted" -gt 3 ]; then
  attempts=60
  until drain 3 "$wanted" --undo; do
    attempts=$((attempts - 1))
    if [ "$attempts" -eq 0 ]; then
      echo "scaled, but the pods from kv-3 on may still be drained: run kv drain --undo" >&2
      exit 1
    fi
    sleep 5
  done
fi
