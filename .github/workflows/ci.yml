# Checked with actionlint, but not yet run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

# A new push to a pull request cancels its previous run. Every commit on main gets a complete run.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: Gate (Linux)
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      # The runner's stable Chrome. Its `chromium` is a development snapshot.
      SOUK_CHROMIUM: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The tests of formats take the releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          # The oldest version that the README allows. scripts/with-node then installs Node.js 26.
          node-version: 20
          cache: npm
      - run: .ci/run

  macos:
    name: First tier (macOS)
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The tests of formats take the releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          # Covers the other installation path: Souk runs on the system's own Node.js.
          node-version: 26
          cache: npm
      # The alert rules are tested with promtool. The runner already has Google Chrome and zsh.
      - run: brew install prometheus
      - run: npm cit
