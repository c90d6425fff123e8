#!/usr/bin/env bash
# Starts and manages a local Souk cluster; see `launch-cluster.sh --help`. This script only prints
# the help, or installs Node.js and the dependencies and then runs scripts/launch-cluster.ts.
set -euo pipefail

root=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)

previous=
for argument in "$@"; do
  case "$argument" in
    help | --help | -h) [ "$previous" = --data ] || exec cat -- "$root/cli/local/usage.txt" ;;
  esac
  previous=$argument
done

fail() {
  echo "launch-cluster: $*" >&2
  exit 1
}

# Without arguments, with-node only sets the environment.
use_node() {
  source "$root/scripts/with-node"
}

# Succeeds if node_modules matches package-lock.json.
installed() {
  node "$root/scripts/installed.ts" 2>/dev/null
}

install() {
  command -v npm >/dev/null ||
    fail "npm is missing. Install Node.js 20 or newer with npm (https://nodejs.org) and try again."
  # Serializes concurrent installs, where flock is available (macOS lacks it).
  exec 9<"$root/package-lock.json"
  if command -v flock >/dev/null; then flock 9; fi
  if ! installed; then
    echo "launch-cluster: installing packages (npm ci); this happens once and takes a minute" >&2
    # Run npm with the original PATH, because a distribution's npm may need that distribution's Node.js.
    (cd -- "$root" && PATH=$system_path npm ci --loglevel=error 9<&- >&2) ||
      fail "npm ci failed; its messages are above."
    # Clear bash's cache of command paths, because npm ci may have deleted the `node` that it remembers.
    hash -r
    installed || fail "npm ci ran, but node_modules still does not match package-lock.json."
  fi
  exec 9<&-
}

system_path=$PATH
use_node
installed || install
# The nodes serve the manual, and run in another directory.
export DOCS_DIRECTORY="$root/docs"
exec node "$root/scripts/launch-cluster.ts" "$@"
