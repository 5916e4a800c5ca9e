name: release

# .github/RELEASING.md lists the settings that this workflow reads.
on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  long-tests:
    uses: ./.github/workflows/long.yml

  publish:
    needs: [tests, long-tests]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/maven
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: '25'
          server-id: central
          server-username: CENTRAL_USERNAME
          server-password: CENTRAL_PASSWORD
      - name: The tag names the version in pom.xml
        run: grep -F "<revision>${GITHUB_REF_NAME#v}</revision>" pom.xml
      - name: Sign, and upload to Maven Central
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
          DEVELOPER_NAME: ${{ vars.DEVELOPER_NAME }}
          DEVELOPER_EMAIL: ${{ vars.DEVELOPER_EMAIL }}
        run: |
          url="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          mvn -B -ntp -T1 -Prelease,central -DskipTests deploy \
            -Dkvorum.url="$url" -Dkvorum.scm="scm:git:$url.git" \
            -Dkvorum.developer.name="$DEVELOPER_NAME" -Dkvorum.developer.email="$DEVELOPER_EMAIL"
      - name: Draft a release with kv.jar
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" kv-cli/target/kv.jar
          --draft --verify-tag --notes "See CHANGELOG.md."
