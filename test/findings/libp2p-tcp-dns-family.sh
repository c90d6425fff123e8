#!/usr/bin/env bash
# @libp2p/tcp 11.0.37: a listener ignores the address family of /dns4 and /dns6, and /ip6/:: refuses IPv4.
#
# Expected: /dns4/NAME binds an IPv4 address of the name, and /dns6/NAME an IPv6 address. /ip6/:: is
#           dual-stack, as "::" is in node:net.
# Observed: The name goes to server.listen() without a family, so both bind whichever address the resolver
#           returns first. For /ip6 the transport sets ipv6Only.
# Remedy:   Resolve names yourself and listen at /ip4 and /ip6 addresses. Pass
#           listenOpts: { ipv6Only: false }, which works although the type lacks it.
#
# The script needs IPv6 on the loopback interface. It replaces dns.lookup to get a name with both families.
set -euo pipefail

packages=(libp2p@3.6.2 @libp2p/tcp@11.0.37)

if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null; then
  echo "This script needs Node.js 26 or newer on PATH. Run: scripts/with-node $0" >&2
  exit 2
fi

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"
echo '{ "private": true }' >package.json
npm install --ignore-scripts --no-audit --no-fund --loglevel=error "${packages[@]}" >/dev/null

cat >main.mjs <<'JS'
import dns from 'node:dns'
import { connect, createServer, isIP } from 'node:net'
import { once } from 'node:events'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'

let addresses = []
const systemLookup = dns.lookup
dns.lookup = (host, options, callback) => {
  if (host !== 'dual.test') return systemLookup(host, options, callback)
  const found = addresses
    .map((address) => ({ address, family: isIP(address) }))
    .filter(({ family }) => !options.family || family === options.family)
  if (options.all) callback(null, found)
  else (callback ?? options)(null, found[0].address, found[0].family)
}

async function accepts(host, port) {
  const socket = connect({ host, port })
  const result = await once(socket, 'connect').then(() => true, () => false)
  socket.destroy()
  return result
}

async function report(label, prefix, options) {
  const server = createServer()
  await once(server.listen(0, '::'), 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  const listen = [`${prefix}/tcp/${port}`]
  const node = await createLibp2p({ addresses: { listen }, transports: [tcp(options)] })
  console.log(`${label}: IPv4 ${await accepts('127.0.0.1', port)}, IPv6 ${await accepts('::1', port)}`)
  await node.stop()
}

addresses = ['::1', '127.0.0.1']
await report('/dns4, resolver prefers IPv6', '/dns4/dual.test')
addresses = ['127.0.0.1', '::1']
await report('/dns6, resolver prefers IPv4', '/dns6/dual.test')
await report('/ip6/::', '/ip6/::')
await report('/ip6/:: without ipv6Only', '/ip6/::', { listenOpts: { ipv6Only: false } })
JS

cat >expected.txt <<'OUTPUT'
/dns4, resolver prefers IPv6: IPv4 false, IPv6 true
/dns6, resolver prefers IPv4: IPv4 true, IPv6 false
/ip6/::: IPv4 false, IPv6 true
/ip6/:: without ipv6Only: IPv4 true, IPv6 true
OUTPUT

echo "Packages: ${packages[*]}"
node main.mjs | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
