#!/usr/bin/env bash
# Pebble 2.4.0: with PEBBLE_AUTHZREUSE=0, about one order in 100 still reuses a valid authorization.
#
# Expected: At 0 percent, every order is pending until its challenge has been validated.
# Observed: Pebble logs that it reuses 0% of authorizations, yet some orders for the same account and name are
#           ready at once. It then issues without contacting the domain.
# Remedy:   A test that needs a validation must check in Pebble's log that one took place, and order again if
#           not.
set -euo pipefail

pebble=pebble=2.4.0+ds1-2+b4
client=acme-client@5.4.0
directory=$(mktemp -d)
trap '{ kill "${server:-}" && wait; } 2>/dev/null || true; rm -rf -- "$directory"' EXIT
cd -- "$directory"
apt-get download -qq "$pebble" 2>/dev/null
dpkg --extract pebble_*.deb .
npm install --silent --no-audit --no-fund --prefix . "$client"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem \
  -subj /CN=pebble -addext subjectAltName=IP:127.0.0.1 2>/dev/null
echo '{"pebble": {"listenAddress": "127.0.0.1:9720", "certificate": "cert.pem", "privateKey": "key.pem"}}' \
  >pebble.json
PEBBLE_AUTHZREUSE=0 PEBBLE_VA_ALWAYS_VALID=1 PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 \
  usr/bin/pebble -config pebble.json >server.log 2>&1 &
server=$!
curl -fs --noproxy '*' --retry 10 --retry-connrefused --cacert cert.pem -o /dev/null \
  https://127.0.0.1:9720/dir

cat >main.mjs <<'SCRIPT'
import acme from 'acme-client'

acme.axios.defaults.proxy = false
const accountKey = await acme.crypto.createPrivateEcdsaKey()
const client = new acme.Client({ directoryUrl: 'https://127.0.0.1:9720/dir', accountKey, backoffMin: 100 })
await client.createAccount({ termsOfServiceAgreed: true })
const order = () => client.createOrder({ identifiers: [{ type: 'dns', value: 'shop.example' }] })

const [first] = await client.getAuthorizations(await order())
await client.completeChallenge(first.challenges[0])
await client.waitForValidStatus(first)

let reused = 0
for (let count = 0; count < 2000; count++) if ((await order()).authorizations[0] === first.url) reused++
console.error(`${reused} of 2000 orders reused the authorization.`)
console.log(`reused by 0.2% to 2.5% of the orders: ${reused >= 4 && reused <= 50}`)
SCRIPT

cat >expected.txt <<'OUTPUT'
authz reuse for each identifier 0% of the time
reused by 0.2% to 2.5% of the orders: true
OUTPUT

echo "Packages: $pebble $client"
{ grep -o 'authz reuse.*' server.log && NODE_EXTRA_CA_CERTS=cert.pem node main.mjs; } | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
