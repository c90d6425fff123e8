version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    versioning-strategy: increase
    groups:
      # These packages share interfaces, and Souk wraps gossipsub's registrar (node/core/network/README.md).
      # Dependabot skips npm aliases, so update @chainsafe/libp2p-gossipsub by hand in the same pull request.
      libp2p:
        patterns: [libp2p, '@libp2p/*', '@multiformats/*']
      development:
        dependency-type: development
        update-types: [minor, patch]
    ignore:
      # The types follow the major version of Node.js that Souk runs on.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
