#!/usr/bin/env bash
# SeaweedFS 4.18: `weed server` creates Unix sockets in /tmp, whatever -dir, TMPDIR and the localSocket flags
# say.
#
# Expected: With these set, a server keeps its files in its own directory.
# Observed: Each component also listens at /tmp/seaweedfs-COMPONENT-grpc-PORT.sock. The name has only the
#           port, so servers with the same ports at different IP addresses, or in different network
#           namespaces, use the same paths.
# Remedy:   Give each server its own ports or its own /tmp, and delete the sockets after killing it.
set -euo pipefail

package=seaweedfs=4.18
directory=$(mktemp -d)
list_sockets() { compgen -G '/tmp/seaweedfs-*-grpc-971[0-3].sock' | sort || true; }
[ -z "$(list_sockets)" ] || { echo 'Another server uses ports 9710 to 9713.' >&2 && exit 2; }
trap '{ kill -KILL "${server:-}" && wait; } 2>/dev/null || true
  list_sockets | xargs rm -f; rm -rf -- "$directory"' EXIT
cd -- "$directory"
micromamba create --yes --quiet --prefix "$directory/env" \
  --override-channels --channel conda-forge "$package" >/dev/null

mkdir data
TMPDIR=$directory env/bin/weed server -dir=data -ip=127.0.0.1 -master.peers=none -master.telemetry=false \
  -master.port=9700 -master.port.grpc=9710 -volume.port=9701 -volume.port.grpc=9711 \
  -filer.port=9702 -filer.port.grpc=9712 -filer.localSocket="$directory/filer.sock" \
  -s3 -s3.port=9703 -s3.port.grpc=9713 -s3.port.iceberg=0 -s3.localSocket="$directory/s3.sock" \
  >server.log 2>&1 &
server=$!
for _ in {1..120}; do [ "$(list_sockets | wc -l)" = 4 ] && break || sleep 0.5; done

cat >expected.txt <<'OUTPUT'
/tmp/seaweedfs-filer-grpc-9712.sock
/tmp/seaweedfs-master-grpc-9710.sock
/tmp/seaweedfs-s3-grpc-9713.sock
/tmp/seaweedfs-volume-grpc-9711.sock
OUTPUT

echo "Packages: $package"
list_sockets | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
