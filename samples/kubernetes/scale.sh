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
now=$(kubectl get statefulset kv -o 'jsonpath={.spec.replicas}')

# drain FROM TO OPTION...: the pods from one number up to, but without, another one
drain() {
  number=$1 end=$2
  shift 2
  while [ "$number" -lt "$end" ]; do
    set -- "$@" "kv-$number"
    number=$((number + 1))
  done
  kubectl exec kv-0 -- sh /config/kv drain "$@"
}

if [ "$wanted" -lt "$now" ]; then
  drain "$wanted" "$now" --timeout 3600
elif [ "$wanted" -gt "$now" ] && [ "$now" -ge 3 ]; then
  drain "$now" "$wanted" --undo # an earlier run may have drained them
fi
kubectl scale statefulset kv --current-replicas="$now" --replicas="$wanted"
