name: long

# Every part of .ci/long: the tests that take too long for each push.
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-latest
    outputs:
      list: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        shell: bash
        run: |
          parts="$(.ci/long | jq -Rcn '[inputs | capture("(?<name>[^ ]+) +(?<subject>.*)")]')"
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  tests:
    needs: parts
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    name: ${{ matrix.part.name }} ${{ matrix.part.subject }}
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
      - uses: mamba-org/setup-micromamba@v2 # for .ci/tools
      - name: Test
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "MAVEN_OPTS=-Dmaven.repo.local=$HOME/.m2/repository" .ci/long ${{ matrix.part.name }}
      - name: Take back the files of root
        if: always()
        run: sudo chown -R "$USER" . "$HOME/.m2"
      - name: Keep the test reports of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: long-${{ matrix.part.name }}
          path: |
            **/target/surefire-reports/
            target/long/
            target/hosts/
          if-no-files-found: ignore
