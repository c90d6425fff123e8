/** Builds the packages and starts the hosts for `main.ts`, and has what its steps share. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setDefaultCACertificates } from 'node:tls'
import { until } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { readBlocks } from './guide.ts'
import type { Host } from './host.ts'
import { domain, startInternet } from './internet.ts'
import { sh } from './shell.ts'
import { confirmedAtMs, launchTrustingBrowser, placeOrder, shop } from './shoppers.ts'
import { createSteps } from './steps.ts'

const root = join(import.meta.dirname, '../..')
export const versions = ['1.0.0', '1.0.1'] as const
export const brokenVersion = '1.0.2'

await sh('mkdir home; cp "$1/docs/storefront.png" home', root)
await sh('cp "$1/cli/local/sample/catalog.csv" home/sample-catalog.csv', root)
for (const version of versions)
  await sh(
    `node "$1/scripts/package/main.ts" --out dist --version ${version} --compression none --no-tarball
    mv dist/*.deb home`,
    root,
  )
// The same package as the newest, but its node exits at once.
await sh(`
  dpkg-deb --raw-extract home/souk_${versions[1]}_*.deb broken
  sed -i -E 's,(Version: |releases/)${versions[1]},\\1${brokenVersion},' \
    broken/DEBIAN/control broken/usr/lib/souk/activate
  sed -i '2i [ "$1" != start ] || { echo "a bug in ${brokenVersion}"; exit 1; }' \
    broken/usr/lib/souk/package/bin/souk
  dpkg-deb -Znone --build broken home
  rm -r broken`)
export const internet = await startInternet()
export const { hosts, s3, smtp } = internet
export const [a, b, c] = hosts
setDefaultCACertificates([internet.root])
export const browser = await launchTrustingBrowser()
const placeholders = {
  // This run has fixed records for the bare domain. `delegation.ts` follows the guide with `www`.
  [`www.${domain}`]: domain,
  amd64: await sh('dpkg --print-architecture'),
  's3://BUCKET': s3.url,
  'https://s3.example': s3.endpoint,
  KEY_ID: s3.credentials.accessKeyId,
  SECRET: s3.credentials.secretAccessKey,
}

export const onAll = <T>(task: (host: Host) => Promise<T>): Promise<T[]> => Promise.all(hosts.map(task))
export const waitUntilHealthy = () => onAll((host) => host.run('souk status --wait 1m'))
export const readService = (host: Host, property: string) =>
  host.run(`systemctl show --value -p ${property} souk`)

export const { step, follow, countPassed } = createSteps(hosts, placeholders)
export const install = (host: Host, version: string) => follow(host, 'Install', { VERSION: version })
export const saveCredentials = (host: Host) =>
  host.run(`echo '${readBlocks('Back up to S3', placeholders, 'ini')}' >s3-credentials`)

export async function joinOthers(outputOfInit: string, others = [b, c]): Promise<void> {
  const token = /sudo souk join (\S+)/.exec(outputOfInit)?.[1]
  assert(token !== undefined, 'init prints the command for the other hosts')
  for (const host of others) await follow(host, 'Join the other hosts', { TOKEN: token })
}

export function waitForHttps({ name, address }: Host): Promise<unknown> {
  const request = `curl -fsS --max-time 2 --cacert root.pem --resolve ${domain}:443:${address} ${shop}/readyz`
  return until(`${name} serves HTTPS`, () => sh(request).catch(() => null))
}

export function waitForStatus(host: Host, pattern: RegExp): Promise<RegExpExecArray> {
  const read = async () => pattern.exec(await host.run('sudo souk status || true'))
  return until(`the status of ${host.name} matches ${pattern}`, read, 90_000)
}

export async function readRunningVersion(host: Host): Promise<string | undefined> {
  const log = await host.run(
    `sudo journalctl -o cat _SYSTEMD_INVOCATION_ID=${await readService(host, 'InvocationID')}`,
  )
  return /"version":"([^"]+)"/.exec(log)?.[1]
}

/**
 * Returns the confirmed purchases that have no order.
 * @throws If a purchase has two.
 */
export async function listLostPurchases(host = a): Promise<string[]> {
  const lines = await host.run('sudo souk export orders --format jsonl')
  const emails = lines.split('\n').flatMap((line) => /"email":"([^"]+)"/.exec(line)?.[1] ?? [])
  assert.equal(new Set(emails).size, emails.length, 'a purchase has two orders')
  return [...confirmedAtMs.keys()].filter((email) => !emails.includes(email))
}

/** Uploads an image, which makes the node load sharp, and returns its path. */
export async function uploadImage(host: Host): Promise<string> {
  const response = await host.run(`curl -fsS -H "Authorization: Bearer $(sudo cat /etc/souk/admin-token)" \
    -H 'Content-Type: image/png' --data-binary @storefront.png 127.0.0.1:8080/api/admin/images`)
  return (JSON.parse(response) as { src: string }).src
}

/** Sends a request to the admin API on a host. */
export function callApi(host: Host, method: string, path: string, body?: object): Promise<string> {
  const data = body === undefined ? '' : `-H 'Content-Type: application/json' -d '${JSON.stringify(body)}'`
  return host.run(`curl --fail-with-body -sS -X ${method} ${method === 'PUT' ? "-H 'If-Match: *'" : ''} \
    -H "Authorization: Bearer $(sudo cat /etc/souk/admin-token)" ${data} 127.0.0.1:8080/api/admin/${path}`)
}

export const countMails = (to: string): number => smtp.mails.filter((mail) => mail.to === to).length

/** Places an order, and returns its email address once the bucket has it. */
export async function orderAndBackUp(host: Host): Promise<string> {
  const email = await placeOrder(shop)
  confirmedAtMs.set(email, performance.now())
  await until('the bucket has the order', async () =>
    /no change is waiting/.test(await host.run('souk status || true')),
  )
  return email
}

/** Places an order from a host's own shell, as an operator who tries something out. It may stay pending. */
export async function placeOrderAt(host: Host): Promise<{ status: string; number: string | null }> {
  const post = async (path: string, token: string, body: object) =>
    JSON.parse(
      await host.run(`curl -fsS ${token && `-H 'Authorization: Bearer ${token}'`} \
        -H 'Content-Type: application/json' -H 'Idempotency-Key: ${crypto.randomUUID()}' \
        -d '${JSON.stringify(body)}' 127.0.0.1:8080/api/${path}`),
    ) as { token: string; hash: string; status: string; number: string | null }
  const { token } = await post('guests', '', {})
  const { hash } = await post('cart/items', token, { sku: 'LMP-TBL-COP-S', quantity: 1 })
  return await post('orders', token, {
    hash,
    contact: { ...ada, email: `${crypto.randomUUID()}@example.test` },
  })
}

/** Gives a host an empty disk with the package. */
export async function reinstall(host: Host): Promise<void> {
  await host.boot()
  await host.run('test ! -e /var/lib/souk; test ! -e /etc/souk; rm s3-credentials')
  await install(host, versions[1])
}
