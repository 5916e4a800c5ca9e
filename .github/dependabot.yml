version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    open-pull-requests-limit: 5
    ignore:
      # jqwik stays at 1.9.3, at its author's wish: see CONTRIBUTING.md.
      - dependency-name: 'net.jqwik:*'
        versions: ['>=1.10']
      # jqwik 1.9 runs on JUnit 5.
      - dependency-name: 'org.junit:*'
        versions: ['>=6']
      - dependency-name: 'org.junit.*:*'
        versions: ['>=6']
      # A new minor line of Ratis or RocksDB is measured and crash-tested before it comes in.
      - dependency-name: 'org.apache.ratis:*'
        update-types: ['version-update:semver-major', 'version-update:semver-minor']
      - dependency-name: 'org.rocksdb:*'
        update-types: ['version-update:semver-major', 'version-update:semver-minor']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
