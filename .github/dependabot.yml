version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    groups:
      development: { dependency-type: development }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule: { interval: monthly }
  - package-ecosystem: gomod
    directories: ["/test/**/*", /tools/image/etcd]
    schedule: { interval: monthly }
    groups:
      test-programs: { patterns: ["*"] }
