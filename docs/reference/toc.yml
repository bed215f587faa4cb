- name: Guarantees
  href: guarantees.md
- name: Configuration
  href: configuration.md
- name: HTTP API
  href: http-api.md
- name: CLI options and contexts
  href: cli.md
- name: Lock commands
  href: lock-commands.md
- name: Tree limits
  href: tree-limits.md
- name: Tree commands
  href: tree-commands.md
- name: Error codes
  href: errors.md
- name: Metrics
  href: metrics.md
- name: Benchmarks
  href: benchmarks.md
- name: Platforms
  href: platforms.md
- name: Known issues
  href: known-issues.md
- name: Changelog
  href: ../../CHANGELOG.md
