#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs while the image is built. Unpacks the service beside this script, because an AOT cache
# needs plain jars, and records notes.aot. The recorded instance is restarted beside two others on
# loopback, as a pod is in an update.
set -eu
app=$(cd "$(dirname "$0")" && pwd)
host=${TRAINING_HOST:-127.0.0.1}
work=$(mktemp -d)
pids=
trap 'kill $pids 2>/dev/null || true; wait; rm -rf "$work"' EXIT

java -Djarmode=tools -jar "$app/notes-1.jar" extract --destination "$app/notes"

# start NUMBER JVM-OPTION. The cache gets no machine code: a pod may run on another processor.
start() {
  java --sun-misc-unsafe-memory-access=allow -Xmx512m -XX:TieredStopAtLevel=1 "$2" \
    -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -jar "$app/notes/notes-1.jar" \
    --spring.config.location=optional:file:/none/ --server.address="$host" --server.port=0 \
    --kvorum.id="n$1" --kvorum.group="n1=$host:7101,n2=$host:7102,n3=$host:7103" \
    --kvorum.data-dir="$work/n$1" --notes.report-every=1s >"$work/$1.log" 2>&1 &
  pids="$pids $!"
}

# await NUMBER: waits until that instance has started and takes a write
await() {
  for _ in $(seq 300); do
    if grep -q 'Started Notes' "$work/$1.log" &&
      java --sun-misc-unsafe-memory-access=allow -jar "$app/kv.jar" put --at "$host:710$1" key value >"$work/kv.log" 2>&1; then
      return
    fi
    sleep 1
  done
  tail -n 30 "$work"/*.log >&2
  exit 1
}

for number in 2 3 1; do # a new group waits for all its members
  start "$number" -Xshare:auto
done
await 1
kill $!
wait $! || true
start 1 -XX:AOTCacheOutput="$app/notes.aot"
recorded=$!
await 1
sleep 5 # its scheduled job writes meanwhile
kill "$recorded"
wait "$recorded" || true # 143, after SIGTERM

# Fails unless the cache can be used. In a pod, a cache that does not fit only slows the start.
java -XX:AOTMode=on -Xmx512m -XX:AOTCache="$app/notes.aot" -cp "$app/notes/notes-1.jar" -version
