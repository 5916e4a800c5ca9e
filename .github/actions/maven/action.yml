name: maven
description: Puts the Maven that the build requires on the PATH. A runner's own may be older.
runs:
  using: composite
  steps:
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        cd "$RUNNER_TEMP"
        mvn -B -ntp -q dependency:unpack -DoutputDirectory=. \
          -Dartifact="org.apache.maven:apache-maven:$VERSION:tar.gz:bin"
        echo "$RUNNER_TEMP/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
