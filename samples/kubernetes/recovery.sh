#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Begins a new cluster from a volume that is left, or from the bucket, in the current namespace of
# kubectl. It deletes no volume. README.md has the steps.
set -eu

usage() {
  cat >&2 <<END
usage: recovery.sh inspect POD             print where the log on the volume of POD ends
       recovery.sh recover POD CLUSTER     start POD alone, as the new cluster CLUSTER
       recovery.sh restore CLUSTER [TIME]  start kv-0 alone, from the bucket; TIME as 2026-05-31T18:30:00Z
       recovery.sh start POD CLUSTER       start POD alone, if the script ended after its Job
       recovery.sh join PODS               start the others, up to PODS, which are 3 or more
END
  exit 2
}

fail() {
  echo "$*" >&2
  exit 1
}

field() { kubectl get statefulset kv -o "jsonpath={$1}"; }

check_pod() {
  case ${pod#kv-} in "$pod" | '' | *[!0-9]* | 0?*) usage ;; esac
}

check_name() {
  case $cluster in '' | [!A-Za-z0-9]* | *[!A-Za-z0-9._-]*) usage ;; esac
}

check_cluster() {
  check_name
  old=$(kubectl get configmap kv-cluster -o 'jsonpath={.data.name}')
  [ "$cluster" != "$old" ] || fail "the new cluster needs another name than $old"
}

check_stopped() {
  replicas=$(field .spec.replicas)
  [ "$replicas" = 0 ] || fail "stop all pods first: kubectl scale statefulset kv --replicas=0"
  kubectl wait pods -l app=kv --for=delete --timeout=2m >/dev/null ||
    fail "some pods have not ended. If their machine is gone for good, delete them with --force"
}

has_volume() {
  claim=$(kubectl get persistentvolumeclaim "data-$pod" --ignore-not-found -o name) || exit
  [ -n "$claim" ]
}

# Runs a Job to its end, which its activeDeadlineSeconds bound, and prints its output.
run() {
  image=$(field '.spec.template.spec.containers[0].image')
  sed "s|@IMAGE@|$image|; s|@POD@|$pod|; s|@CLUSTER@|$cluster|; s|@TIME@|$time|" \
    "$(dirname "$0")/$1" | kubectl create -f -
  while :; do
    state=$(kubectl get job kv-recovery -o 'jsonpath={.status.conditions[?(@.status=="True")].type}')
    case $state in *Complete* | *Failed*) break ;; esac
    sleep 1
  done
  kubectl logs job/kv-recovery || echo "the output of the Job is not available" >&2
  kubectl delete job kv-recovery --cascade=foreground --timeout=2m # its pod holds the volume
  case $state in *Failed*) fail "the Job has failed" ;; esac
}

# run_pods FIRST COUNT
run_pods() {
  kubectl patch statefulset kv -p "{\"spec\": {\"replicas\": $2, \"ordinals\": {\"start\": $1}}}"
}

# The pod runs alone first, so that its data can be checked before the other volumes are deleted.
start_alone() {
  kubectl patch configmap kv-cluster -p "{\"data\": {\"name\": \"$cluster\"}}"
  kubectl annotate --overwrite statefulset kv "recovering=$pod"
  run_pods "${pod#kv-}" 1
  await_ready "$pod"
  echo "$pod runs alone. Check its data, delete the other volumes, and run recovery.sh join"
}

await_ready() {
  kubectl wait "pod/$1" --for=create --timeout=2m >/dev/null
  kubectl wait "pod/$1" --for=condition=Ready --timeout=1h
}

await_copies() {
  end=$(($(date +%s) + 3600))
  until kubectl exec "$pod" -- sh /config/kv status 2>/dev/null | grep -qx "can_stop.$pod: yes"; do
    [ "$(date +%s)" -lt "$end" ] || fail "the cluster still needs $pod: see kv status, and run join again"
    sleep 2
  done
}

pod='' cluster='' time=''
case ${1:-}:$# in
  inspect:2 | recover:3)
    pod=$2 cluster=${3:-}
    check_pod
    [ "$1" = inspect ] || check_cluster
    check_stopped
    has_volume || fail "$pod has no volume"
    run recover.yaml
    [ "$1" = inspect ] || start_alone
    ;;
  restore:2 | restore:3)
    pod=kv-0 cluster=$2 time=${3-}
    case $#:$time in 3: | 3:*[!0-9TZ:.+-]*) usage ;; esac
    check_cluster
    check_stopped
    if ! has_volume; then
      spec=$(field '.spec.volumeClaimTemplates[0].spec')
      kubectl create -f - <<END
{"apiVersion": "v1", "kind": "PersistentVolumeClaim",
 "metadata": {"name": "data-$pod", "labels": {"app": "kv"}}, "spec": $spec}
END
    fi
    run restore.yaml
    start_alone
    ;;
  start:3)
    pod=$2 cluster=$3
    check_pod
    check_name
    check_stopped
    has_volume || fail "$pod has no volume"
    start_alone
    ;;
  join:2)
    case $2 in '' | *[!0-9]* | 0* | 1 | 2) usage ;; esac
    replicas=$(field .spec.replicas)
    pod=$(field .metadata.annotations.recovering)
    if [ -z "$pod" ] || [ "$replicas" = 0 ]; then
      fail "no pod runs alone: recover or restore first"
    fi
    number=${pod#kv-}
    [ "$2" -gt "$number" ] || fail "$pod has the only copy, and is not among $2 pods"
    if [ "$replicas" = 1 ]; then
      old=$(kubectl get persistentvolumeclaims -l app=kv --field-selector "metadata.name!=data-$pod" \
        -o 'jsonpath={.items[*].metadata.name}')
      [ -z "$old" ] || fail "the others need empty volumes: kubectl delete pvc $old"
    fi
    await_ready "$pod"
    run_pods 0 "$2"
    await_copies
    kubectl annotate statefulset kv recovering-
    echo "The data has its copies again. Write replicas: $2 into kv.yaml before you apply it"
    ;;
  *) usage ;;
esac
