# Checked with actionlint, but not yet run on GitHub.
name: Soak

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: soak-${{ github.ref }}
  cancel-in-progress: false

jobs:
  soak:
    name: Simulator, property tests, and chaos
    runs-on: ubuntu-24.04
    timeout-minutes: 200
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - name: Install the fault injection tools
        run: |
          sudo apt-get update -qq
          sudo apt-get install -qq -y --no-install-recommends iproute2 nftables strace faketime
      # Docker sets this policy to DROP, which can block traffic on the bridge between the chaos nodes.
      - name: Allow forwarding between network namespaces
        run: sudo iptables -P FORWARD ACCEPT
      - run: npm ci
      # Network partitions and full disks need root.
      - name: Run the soak tests
        # Shorter than the job's timeout, so that a stuck run still uploads its logs.
        timeout-minutes: 180
        run: sudo env "PATH=$PATH" CI=true npm run test:soak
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
          name: chaos-${{ github.run_attempt }}
          path: ${{ runner.temp }}/chaos.tar.gz
          if-no-files-found: ignore
          retention-days: 14

  production:
    name: The guide to three servers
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
      - run: sudo env "PATH=$PATH" "CONDA=$CONDA" SOUK_CHROMIUM=/usr/bin/google-chrome npm run test:production
