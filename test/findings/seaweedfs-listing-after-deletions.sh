#!/usr/bin/env bash
# SeaweedFS 4.18: with versioning, ListObjectsV2 leaves out the objects that follow about 1,000 deleted ones.
#
# Expected: A listing has every object that exists, or says that it is truncated.
# Observed: After 1,100 deleted keys in a folder, the listing is empty and claims to be complete.
#           ListObjectVersions has the object.
# Remedy:   List versions, and drop the keys whose latest version is a delete marker.
set -euo pipefail

package=seaweedfs=4.18
directory=$(mktemp -d)
trap '{ kill -KILL "${server:-}" && wait; } 2>/dev/null || true
  rm -rf -- "$directory" /tmp/seaweedfs-*-grpc-973[0-3].sock' EXIT
cd -- "$directory"
micromamba create --yes --quiet --prefix "$directory/env" \
  --override-channels --channel conda-forge "$package" >/dev/null

mkdir data
echo '{"identities": [{"name": "anonymous", "actions": ["Admin", "Read", "Write", "List"]}]}' >s3.json
env/bin/weed server -dir=data -ip=127.0.0.1 -master.peers=none -master.telemetry=false \
  -master.volumeSizeLimitMB=64 -volume.max=100 -volume.minFreeSpace=0 \
  -master.port=9720 -master.port.grpc=9730 -volume.port=9721 -volume.port.grpc=9731 \
  -filer.port=9722 -filer.port.grpc=9732 -filer.localSocket="$directory/filer.sock" \
  -s3 -s3.port=9723 -s3.port.grpc=9733 -s3.port.iceberg=0 -s3.localSocket="$directory/s3.sock" \
  -s3.config=s3.json >server.log 2>&1 &
server=$!
bucket=http://127.0.0.1:9723/bucket
send() { curl --silent --fail --retry 90 --retry-delay 1 --retry-all-errors "$@"; }
turn_versioning_on() {
  send -X PUT "$bucket?versioning" \
    --data '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
}
send -X PUT "$bucket"

observe() {
  turn_versioning_on
  send -X PUT --data x "$bucket/log/deleted-[0001-1100]"
  send -X DELETE "$bucket/log/deleted-[0001-1100]"
  send -X PUT --data x "$bucket/log/kept"
  echo "objects: $(send "$bucket?list-type=2&prefix=log/" | grep -oE '<IsTruncated>\w+|<Key>[^<]+' | xargs)"
  echo "versions: $(send "$bucket?versions&prefix=log/&key-marker=log/e" | grep -oE '<Key>[^<]+')"
}

cat >expected.txt <<'OUTPUT'
objects: <IsTruncated>false
versions: <Key>log/kept
OUTPUT

echo "Packages: $package"
observe | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
