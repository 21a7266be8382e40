name: Set up
description: Installs Node.js, the npm dependencies, and micromamba, which the test runner uses to install other programs.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - uses: actions/setup-node@v6
      with:
        node-version-file: package.json
    - run: npm ci
      shell: bash
