# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Shared by .ci/run and .ci/long, which set $out (the folder for logs) and $options (for Maven).

export LC_ALL=C.UTF-8
failures=()

# The slow tests that .ci/run takes. .ci/long takes all others.
gate_tags='(gate | simulated & !long)'

# step NAME COMMAND...: a failure ends the step, and the script goes on with the next one.
# Never call it in a condition, where Bash ignores "set -e".
step() {
  local status
  printf '\n== %s (after %d s)\n' "$1" "$SECONDS"
  set +e
  (set -e && "${@:2}")
  status=$?
  set -e
  [ "$status" = 0 ] || failures+=("$1")
}

# Prints the slowest classes and all failures, and exits.
finish() {
  touch "$out/tests.log"
  printf '\n== the slowest classes; all are in %s\n' "$out/tests.log"
  sed -n 's/.*Tests run:.*Time elapsed: \([0-9,.]*\) s.* in \(.*\)/\1 s \2/p' "$out/tests.log" |
    tr -d , | sort -rn | sed -n 1,15p
  grep -aE '<<< (FAILURE|ERROR)!$' "$out/tests.log" || true
  if [ "${#failures[@]}" -gt 0 ]; then
    printf 'FAILED: %s\n' "${failures[@]}"
    printf 'after %d s; the output of tests is in */target/surefire-reports\n' "$SECONDS"
    exit 1
  fi
  printf '\nall steps passed in %d s\n' "$SECONDS"
}

# Runs Maven through all modules, also after a test has failed. Running no test is a failure.
maven_tests() {
  local log="$out/maven.log"
  mvn -B -ntp --fail-at-end -Dmaven.test.failure.ignore \
    -Dkvorum.prerequisites=required -Dkvorum.released="$PWD/target/released" \
    "$@" "${options[@]}" 2>&1 | tee "$log" | tee -a "$out/tests.log" |
    sed -nuE '/Tests run:|Total time|SUCCESS \[|SKIPPED$/{p;d}; /\[INFO\]/!p'
  if grep -aq '^\[ERROR\]' "$log"; then
    return 1
  fi
  grep -aq 'Tests run: [1-9]' "$log" || { echo "no test has run" && return 1; }
}

test_sources() { find kv-*/src/test/java -name '*Test.java' -o -name '*Properties.java' | sort; }

# tests SOURCES TAGS OPTION...: runs the tests in these files that match JUnit's tag expression.
# Only changed modules are compiled. One module runs at a time: its tests fill the machine.
tests() {
  maven_tests -T1 -pl "$(cut -d/ -f1 <<<"$1" | uniq | paste -sd,)" -am \
    package -Dkvorum.tests="$(cut -d/ -f5- <<<"$1" | paste -sd,)" \
    -Dkvorum.excludedTags="!($2)" "${@:3}"
}

# These JVMs end before the second compiler has paid off, and their speed is of no interest.
briefly() { JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -XX:TieredStopAtLevel=1" "$@"; }

# Tests start hundreds of replica processes, which load their classes faster from an archive.
archive="$PWD/target/class-archive"
dump_classes() {
  ./kv bench --help >/dev/null # builds the jars, unless they are current
  if [ -f "$archive/classes.jsa" ] &&
    [ -z "$(find kv-*/target/*.jar -newer "$archive/classes.jsa")" ]; then
    return
  fi
  rm -rf "$archive"
  mkdir -p "$archive"
  JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} '-XX:DumpLoadedClassList=$archive/loaded'" briefly \
    ./kv bench fsync --replicas 3 --writers 4 --rounds 1 --seconds 1 --out "$archive/bench" \
    >"$archive/log" 2>&1 || { cat "$archive/log" && return 1; }
  tr : '\n' <kv-bench/target/kv/dependencies |
    grep -E '/(kv-(api|store|fsm|raft)|ratis|rocksdbjni|pcollections|slf4j|logback)-[^/]*$' |
    paste -sd : >"$archive/jars"
  java -Xshare:dump -XX:SharedClassListFile="$archive/loaded" \
    -XX:SharedArchiveFile="$archive/classes.jsa" -cp "$(cat "$archive/jars")" >>"$archive/log"
}

share_classes() {
  step "an archive of a replica's classes" dump_classes
  [ ! -f "$archive/classes.jsa" ] || export KVORUM_CLASS_ARCHIVE="$archive"
}
