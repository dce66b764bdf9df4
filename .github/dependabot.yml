version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /tools/*, /docker]
    schedule: { interval: weekly }
    groups:
      minor:
        update-types: [minor, patch]
      # Also a group, because package.json and docker/package.json must change together.
      major:
        update-types: [major]
    ignore:
      # The types must be those of the Node that kvctl runs on.
      - dependency-name: "@types/node"
        update-types: [version-update:semver-major]

  - package-ecosystem: docker
    directory: /
    schedule: { interval: weekly }
    groups:
      images: { patterns: ["*"] }
    ignore:
      # .ci/images and the tests name the same major version.
      - dependency-name: node
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
    groups:
      actions: { patterns: ["*"] }
