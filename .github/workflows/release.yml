# Builds a draft release for a version tag. docs/internals/releasing.md describes how to sign and publish it.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container: node:26-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: azure/setup-helm@v5
        with:
          version: v3.19.0
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.5
          cache: false
      - run: npm ci
      - run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm run bench -- allocations
      - run: npm run release -- --out /tmp/release --image "$IMAGE"
        env:
          IMAGE: ${{ vars.IMAGE_REPOSITORY || 'quorate' }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: /tmp/release

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file release-notes.md ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
