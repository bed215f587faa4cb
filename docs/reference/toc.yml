- name: Guarantees
  href: guarantees.md
- name: Glossary
  href: glossary.md
- name: CLI commands
  href: commands.md
- name: CLI options and contexts
  href: cli.md
- name: HTTP API
  href: http-api.md
- name: HTTP routes
  href: http-routes.md
- name: Configuration
  href: configuration.md
- name: Error codes
  href: errors.md
- name: Metrics
  href: metrics.md
- name: Benchmarks
  href: benchmarks.md
- name: Platforms
  href: platforms.md
- name: Compatibility
  href: compatibility.md
- name: Known issues
  href: known-issues.md
- name: Changelog
  href: ../../CHANGELOG.md
