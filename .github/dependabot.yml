version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /docs/benchmarks, /.ci/tools]
    schedule:
      interval: monthly
    groups:
      libraries:
        patterns: ['*']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
