name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the previous release is built from the history
      - uses: ./.github/actions/maven
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: '25'
          cache: maven
      - uses: actions/setup-node@v4
        with:
          node-version: '26'
      - uses: mamba-org/setup-micromamba@v2 # for .ci/tools
      - name: Build, test, smoke
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "MAVEN_OPTS=-Dmaven.repo.local=$HOME/.m2/repository" .ci/run
      - name: Take back the files of root
        if: always()
        run: sudo chown -R "$USER" . "$HOME/.m2"
      - name: Keep the test reports of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports
          path: |
            **/target/surefire-reports/
            target/ci/
          if-no-files-found: ignore

  # Developers' machines. The tests of power loss and of cut networks need Linux.
  platforms:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    name: ${{ matrix.os }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/maven
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: '25'
          cache: maven
      - name: The demo
        run: ./kv demo
      - name: Contracts, files, and the program of the README
        run: >-
          mvn -B -ntp -pl kv-tests -am verify -Dsurefire.failIfNoSpecifiedTests=false
          -Dtest='*ContractTest,*Platform*Test,DirectoryLockTest,ReadmeTest'
      - name: Keep the test reports of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.os }}
          path: '**/target/surefire-reports/'
          if-no-files-found: ignore
