# Not yet run on GitHub.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly-${{ github.ref }}
  cancel-in-progress: false

jobs:
  tests:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        # Each command prints how to replay a failure. All but the first take new seeds.
        include:
          - name: All tests
            command: scripts/install-s3-servers && scripts/install-pebble && npm run test:all
          - name: Soak
            command: npm run soak -- --minutes 240
          - name: Short chaos run
            command: npm run chaos
          - name: Chaos
            # The exit code 3 only says that the runner was too slow to judge latency.
            command: >-
              npm run chaos -- --nodes 5 --minutes 10 ||
              { test $? = 3 && echo '::warning::The chaos run is inconclusive on latency.'; }
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The tests of formats and upgrades take the releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: .ci/install-programs
      # Docker sets this policy to DROP, which can block traffic on the bridge between the chaos nodes.
      - name: Allow forwarding between network namespaces
        run: sudo iptables -P FORWARD ACCEPT
      - run: npm ci
      # Network partitions and full disks need root.
      - name: Run the tests
        # Shorter than the job's timeout, so that a stuck run still uploads its logs.
        timeout-minutes: 280
        env:
          COMMAND: ${{ matrix.command }}
        run: >-
          sudo env "PATH=$PATH" "CONDA=$CONDA" CI=true SOUK_CHROMIUM=/usr/bin/google-chrome
          sh -c "git config --global --add safe.directory '$PWD' && $COMMAND"
      # A failed chaos run keeps its history, logs, and summary in a directory that only root can read.
      - name: Archive the failed chaos run
        if: failure()
        run: |
          cd /tmp
          shopt -s nullglob
          runs=(souk-chaos-*)
          if [ "${#runs[@]}" -gt 0 ]; then
            sudo tar --create --gzip --file "$RUNNER_TEMP/chaos.tar.gz" "${runs[@]}"
          fi
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: chaos-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/chaos.tar.gz
          if-no-files-found: ignore
          retention-days: 14

  audit:
    name: Known vulnerabilities
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm audit --omit=dev

  production:
    name: The guide to three servers
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: sudo env "PATH=$PATH" "CONDA=$CONDA" SOUK_CHROMIUM=/usr/bin/google-chrome npm run test:production

  containers:
    name: The container files
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: sudo env "PATH=$PATH" "CONDA=$CONDA" npm run test:containers
