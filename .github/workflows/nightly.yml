name: nightly

# New seeds, ten times the tries, the whole crash matrices, and the tests that are too long for each push.
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        module: [kv-api, kv-store, kv-fsm, kv-raft, kv-metrics, kv-testkit, kv-s3, kv-spring-boot-starter, kv-cli, kv-bench]
    name: ${{ matrix.module }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # earlier releases are built from the history
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: '17'
          cache: maven
      - uses: mamba-org/setup-micromamba@v2 # for .ci/tools
      - name: Test
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "MAVEN_OPTS=-Dmaven.repo.local=$HOME/.m2/repository" .ci/nightly ${{ matrix.module }}
      - name: Take back the files of root
        if: always()
        run: sudo chown -R "$USER" . "$HOME/.m2"
      - name: Keep the test reports of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: nightly-${{ matrix.module }}
          path: '**/target/surefire-reports/'
          if-no-files-found: ignore

  chaos:
    strategy:
      fail-fast: false
      matrix:
        flags: ['', '--placement']
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: '17'
          cache: maven
      - name: Build, with the analysis of the benchmark peers too
        run: mvn -B -ntp -Ppeers process-classes
      - name: An hour of faults
        run: ./kv chaos --minutes 60 ${{ matrix.flags }} --dir target/chaos
      - name: Keep the data and logs of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: nightly-chaos${{ matrix.flags }}
          path: target/chaos/
          if-no-files-found: ignore
