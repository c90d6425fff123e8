#!/usr/bin/env bash
# rclone 1.73.3: `rclone serve s3` ignores start-after in ListObjectsV2, unless it is the key of an object.
#
# Expected: A listing has only the keys that sort after start-after, or the server refuses the parameter.
# Observed: If no object has exactly that key, the listing has all keys. A prefix that ends within a file's
#           name does work.
# Remedy:   Filter the keys in the client too, and use prefixes where the length of a listing matters.
set -euo pipefail

package=rclone=1.73.3
directory=$(mktemp -d)
trap '{ kill -KILL "${server:-}" && wait; } 2>/dev/null || true
  rm -rf -- "$directory"' EXIT
cd -- "$directory"
micromamba create --yes --quiet --prefix "$directory/env" \
  --override-channels --channel conda-forge "$package" >/dev/null

mkdir -p data/bucket/log
touch data/bucket/log/{10,20,21}
env/bin/rclone serve s3 data --addr=127.0.0.1:9760 --config= >server.log 2>&1 &
server=$!
list() {
  curl --silent --fail --retry 30 --retry-delay 1 --retry-all-errors \
    "http://127.0.0.1:9760/bucket?list-type=2&$1" | grep -oP '(?<=<Key>)[^<]+' | sort | xargs
}

observe() {
  echo "start-after: $(list 'prefix=log/&start-after=log/15')"
  echo "prefix: $(list 'prefix=log/2')"
}

cat >expected.txt <<'OUTPUT'
start-after: log/10 log/20 log/21
prefix: log/20 log/21
OUTPUT

echo "Packages: $package"
observe | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
