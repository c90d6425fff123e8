/**
 * Tests payment gateways in real processes: gateways that extensions provide, and PayPal with the credentials
 * file in the launcher's directory.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { FakeRequest } from '#test/fixtures/gateways.ts'
import { MollieAccount } from '#test/fixtures/mollie.ts'
import { PayPalServer } from '#test/fixtures/paypal/server.ts'
import { ProviderServer } from '#test/fixtures/provider-server.ts'
import { prepareCluster } from '#test/fixtures/real-cluster.ts'
import { lamp } from '#test/fixtures/shop.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { root } from '#test/repository/sources.ts'

const patience = { timeout: 30_000 }
const example = join(root, 'examples/extensions/mollie.ts')

function write(name: string, text: string, directory = temporaryDirectory()): string {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}

/** A fake Mollie at which every payment is made as soon as it is looked at. */
class MollieServer extends ProviderServer {
  readonly account = Object.assign(new MollieAccount(), { pageUrl: '' })

  writeEnvironment(directory: string): { readonly [name: string]: string } {
    return { MOLLIE_KEY_FILE: write('mollie-key', 'test_fakemollie', directory) }
  }

  /** Writes an extension that sends the example's requests here. */
  writeRedirection(): string {
    const text = `const { fetch } = globalThis
      globalThis.fetch = (url, init) =>
        fetch(String(url).replace('https://api.mollie.com', '${this.url}'), init)
      export default { apiVersion: 1, name: 'redirection' }`
    return write('redirection.js', text)
  }

  protected handle(request: FakeRequest) {
    const id = /payments\/(tr_\w+)$/.exec(request.url.pathname)?.[1]
    if (id !== undefined) this.account.setStatus(id, 'paid')
    return this.account.handle(request)
  }
}

async function listen<Server extends ProviderServer>(server: Server): Promise<Server> {
  onTestFinished(() => server.close())
  return await server.start()
}

function souk(args: string[], env: object) {
  return runProgram(`${root}/scripts/souk`, args, { env: { ...process.env, ...env } })
}

/** Returns an extension whose gateway has some other fields. */
function writeGateway(fields: string): string {
  const text = `const never = () => new Promise(() => {})
    const methods = { createSession: never, getSession: never, createRefund: never, listRefunds: never }
    const create = () => ({ isLive: false, ...methods })
    const gateway = { id: 'acme', name: 'Acme', brands: ['Acme'], create }
    export default { apiVersion: 1, name: 'agency', gateways: [{ ...gateway, ${fields} }] }`
  return write('gateway.js', text)
}

test('a node takes payments through Mollie and PayPal, even though a third gateway causes unhandled rejections', async () => {
  const mollie = await listen(new MollieServer())
  const paypal = await listen(new PayPalServer())
  const env = { ...mollie.writeEnvironment(temporaryDirectory()), SOUK_PAYPAL_API_URL: paypal.url }
  const { cluster, close } = await prepareCluster({ env })
  onTestFinished(({ task }) => close(task.result?.state === 'fail'))
  write('paypal-credentials', paypal.account.credentials, cluster.directory)
  const careless = writeGateway(
    `create: () => ({ isLive: false, ...methods, verify() { Promise.reject('a floating promise') } })`,
  )
  const files = [mollie.writeRedirection(), example, careless]
  await cluster.command('up', '1', '--no-sample', ...files.flatMap((file) => ['--extension', file]))
  const call = async (method: string, path: string, headers: object = {}, body?: object) => {
    const json = body === undefined ? {} : { body: JSON.stringify(body) }
    const init = { method, headers: { 'content-type': 'application/json', ...headers }, ...json }
    return (await (await fetch(cluster.url('n1', path), init)).json()) as Record<string, string>
  }
  await expect
    .poll(async () => JSON.stringify(await call('GET', '/api/cluster')), patience)
    .toContain('The extension agency fails in its background work')
  expect(await call('GET', '/api/payment-methods')).toMatchObject({
    methods: [{ gateways: [{ id: 'paypal' }, { id: 'mollie' }, { id: 'acme' }] }],
  })

  const admin = cluster.adminHeaders()
  await call('PUT', '/api/admin/products/lamp', admin, lamp)
  for (const gateway of ['mollie', 'paypal']) {
    const shopper = { authorization: `Bearer ${(await call('POST', '/api/guests'))['token']}` }
    await call('POST', '/api/cart/items', shopper, { sku: 'LAMP', quantity: 1 })
    const order = await call('POST', '/api/orders', { ...shopper, 'idempotency-key': 'key' }, { hash: '*' })
    const link = await fetch(`${order['paymentUrl']}&gateway=${gateway}`, { redirect: 'manual' })
    const headers = { cookie: link.headers.getSetCookie()[0]!.split(';')[0]! }
    const forwarding = await fetch(new URL(link.headers.get('location')!, link.url), { headers })
    if (gateway === 'paypal') paypal.account.approve(forwarding.headers.get('refresh')!)
    await expect
      .poll(() => call('GET', `/api/admin/orders/${order['id']}/gateways`, admin), patience)
      .toMatchObject({ sessions: [{ gateway, status: 'paid', amount: { amount: 12_999 } }] })
  }
})

test('`souk payments check` tests a payment gateway that an extension provides', async () => {
  const mollie = await listen(new MollieServer())
  const args = ['payments', 'check', '--extension', mollie.writeRedirection(), '--extension', example]
  const { stdout } = await souk(args, mollie.writeEnvironment(temporaryDirectory()))
  expect(stdout).toMatch(/Checking Mollie[^]*ok +refund half[^]*All steps passed/)
})

test.for([
  { fields: 'brands: []', reason: 'gateway acme: invalid brands' },
  { fields: `id: 'paypal'`, reason: 'gateway paypal: this id is taken' },
  { fields: 'create: () => methods', reason: 'gateway acme: the gateway has no isLive' },
])(
  'a node does not start if an extension defines an invalid gateway ($fields), and the error names the extension',
  async ({ fields, reason }) => {
    const file = writeGateway(fields)
    const flags =
      '--data none --http 127.0.0.1:1 --p2p 127.0.0.1:2 --secret-file none --admin-token-file none'
    const env = { SOUK_PAYPAL_CREDENTIALS_FILE: 'none' }
    expect(await souk(['start', ...flags.split(' '), '--extension', file], env)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`--extension ${file}: extension agency, ${reason}`),
    })
  },
)
