#!/usr/bin/env bash
# SeaweedFS 4.18: an object from before versioning still looks current after its deletion.
#
# Expected: The object leaves the plain listing, and only its delete marker is the latest version.
# Observed: The plain listing still has the object, and a download gives 404. Both the marker and the object's
#           version have IsLatest. The makers have merged a fix (seaweedfs/seaweedfs#10684).
# Remedy:   List versions. If a key has a delete marker, download its version by id, whatever IsLatest says.
set -euo pipefail

package=seaweedfs=4.18
directory=$(mktemp -d)
trap '{ kill -KILL "${server:-}" && wait; } 2>/dev/null || true
  rm -rf -- "$directory" /tmp/seaweedfs-*-grpc-975[0-3].sock' EXIT
cd -- "$directory"
micromamba create --yes --quiet --prefix "$directory/env" \
  --override-channels --channel conda-forge "$package" >/dev/null

mkdir data
echo '{"identities": [{"name": "anonymous", "actions": ["Admin", "Read", "Write", "List"]}]}' >s3.json
env/bin/weed server -dir=data -ip=127.0.0.1 -master.peers=none -master.telemetry=false \
  -master.volumeSizeLimitMB=64 -volume.max=100 -volume.minFreeSpace=0 \
  -master.port=9740 -master.port.grpc=9750 -volume.port=9741 -volume.port.grpc=9751 \
  -filer.port=9742 -filer.port.grpc=9752 -filer.localSocket="$directory/filer.sock" \
  -s3 -s3.port=9743 -s3.port.grpc=9753 -s3.port.iceberg=0 -s3.localSocket="$directory/s3.sock" \
  -s3.config=s3.json >server.log 2>&1 &
server=$!
bucket=http://127.0.0.1:9743/bucket
send() { curl --silent --fail --retry 90 --retry-delay 1 --retry-all-errors "$@"; }
turn_versioning_on() {
  send -X PUT "$bucket?versioning" \
    --data '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
}
send -X PUT "$bucket"

observe() {
  send -X PUT --data x "$bucket/folder/old"
  turn_versioning_on
  send -X DELETE "$bucket/folder/old"
  echo "listed: $(send "$bucket?list-type=2&prefix=folder/" | grep -oE '<Key>[^<]+')"
  echo "download: $(curl --silent --output /dev/null --write-out '%{http_code}' "$bucket/folder/old")"
  echo "latest versions: $(send "$bucket?versions&prefix=folder/" | grep -o '<IsLatest>true' | wc -l)"
  echo "download by id: $(send "$bucket/folder/old?versionId=null")"
}

cat >expected.txt <<'OUTPUT'
listed: <Key>folder/old
download: 404
latest versions: 2
download by id: x
OUTPUT

echo "Packages: $package"
observe | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
