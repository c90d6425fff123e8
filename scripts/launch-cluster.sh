#!/usr/bin/env bash
# Starts and manages a local Souk cluster; see `launch-cluster.sh --help`. This script
# only installs the dependencies, and then runs scripts/cluster/main.ts.
set -euo pipefail

# Nodes outlive this command, so they must not inherit the caller's file descriptors above 2 (255 is
# where bash reads this script from; it is closed by exec).
for descriptor in /dev/fd/*; do
  number=${descriptor##*/}
  case "$number" in
    0 | 1 | 2 | 255 | *[!0-9]*) ;;
    *) eval "exec $number>&-" ;;
  esac
done

root=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)

fail() {
  echo "launch-cluster: $*" >&2
  exit 1
}

# Succeeds if node_modules matches package-lock.json and a recent enough Node.js is available.
installed() {
  [ -d "$root/node_modules" ] &&
    "$root/scripts/with-node" node "$root/scripts/cluster/installed.ts" 2>/dev/null
}

install() {
  for tool in node npm; do
    command -v "$tool" >/dev/null ||
      fail "$tool is missing. Install Node.js 20 or newer with npm (https://nodejs.org) and try again."
  done
  local major
  major=$(node -p 'process.versions.node.split(".")[0]') || fail "node does not run"
  [ "$major" -ge 20 ] || fail "Node.js 20 or newer is needed; $(command -v node) is $(node --version)."
  # Serializes concurrent installs, where flock is available (macOS lacks it).
  exec 9<"$root/package-lock.json"
  if command -v flock >/dev/null; then flock 9; fi
  if ! installed; then
    echo "launch-cluster: installing packages (npm ci); this happens once and takes a minute" >&2
    # Hides the warning about an old Node.js, because npm installs the pinned version in that case.
    (cd -- "$root" && npm ci --loglevel=error 9<&- >&2) || fail "npm ci failed; its messages are above."
    installed || fail "npm ci ran, but node_modules still does not match package-lock.json."
  fi
  exec 9<&-
}

installed || install
exec "$root/scripts/with-node" node "$root/scripts/cluster/main.ts" "$@"
