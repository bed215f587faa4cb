version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups:
      nuget:
        update-types: [minor, patch]
  - package-ecosystem: npm
    # A test requires these two manifests to use the same gRPC versions, so they are updated together.
    directories: [/tests/Ordo.TestSupport/Node, /docs/guides/clients/node]
    schedule:
      interval: weekly
    groups:
      npm:
        patterns: ['*']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
