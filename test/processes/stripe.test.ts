// @module-tag gate

/** A real node with the Stripe SDK, against the fake server. */

import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { lamp } from '#test/fixtures/shop.ts'
import { StripeServer } from '#test/fixtures/stripe/server.ts'

const patience = { timeout: 30_000 }

test('a node takes a Stripe payment, refunds it once with an API key that was reloaded in between, and writes no Stripe secret to its files', async () => {
  const stripe = await new StripeServer().start()
  const secrets = mkdtempSync(join(tmpdir(), 'souk-stripe-'))
  onTestFinished(() => {
    stripe.close()
    rmSync(secrets, { recursive: true })
  })
  const env = stripe.writeEnvironment(secrets)
  await withCluster({ nodes: 1, env }, async (cluster) => {
    const call = async (method: string, path: string, headers: object, body?: object) => {
      const json = body === undefined ? {} : { body: JSON.stringify(body) }
      const init = { method, headers: { 'content-type': 'application/json', ...headers }, ...json }
      return (await (await fetch(cluster.url('n1', path), init)).json()) as Record<string, string>
    }
    const admin = cluster.adminHeaders()
    stripe.chooseNode = () => cluster.url('n1')
    stripe.planDeliveries = () => [0, 0]
    await call('PUT', '/api/admin/products/lamp', admin, lamp)
    const shopper = { authorization: `Bearer ${(await call('POST', '/api/guests', {}))['token']}` }
    await call('POST', '/api/cart/items', shopper, { sku: 'LAMP', quantity: 1 })
    const order = await call(
      'POST',
      '/api/orders',
      { ...shopper, 'idempotency-key': 'order-key' },
      { hash: '*' },
    )
    const path = `/api/admin/orders/${order['id']}`
    const link = await fetch(order['paymentUrl']!, { redirect: 'manual' })
    const headers = { cookie: link.headers.getSetCookie()[0]!.split(';')[0]! }
    const forwarding = await fetch(new URL(link.headers.get('location')!, link.url), { headers })
    const page = forwarding.headers.get('refresh')!.replace('0; url=', '')
    await fetch(page, { method: 'POST', body: 'method=card' })
    await expect.poll(() => stripe.deliveries, patience).toEqual([200, 200])
    expect(await call('GET', path, admin)).toMatchObject({ status: 'paid', paid: { amount: 12_999 } })

    stripe.account.key = 'sk_test_rolled'
    writeFileSync(env['SOUK_STRIPE_KEY_FILE']!, stripe.account.key)
    process.kill(cluster.pid('n1'), 'SIGHUP')
    await expect.poll(() => cluster.log('n1'), patience).toContain('SIGHUP: reloaded')
    await call('POST', `${path}/refunds`, admin, { reference: 'a', lines: [{ line: 0, quantity: 1 }] })
    await expect.poll(async () => (await call('GET', path, admin))['status'], patience).toBe('refunded')
    expect(stripe.account.refunds).toMatchObject([{ amount: 12_999 }])
    const files = readdirSync(cluster.directory, { recursive: true, withFileTypes: true }).filter((one) =>
      one.isFile(),
    )
    const paths = files.map(({ parentPath, name }) => join(parentPath, name))
    expect(paths.filter((file) => /sk_test_|whsec_fake/.test(readFileSync(file, 'latin1')))).toEqual([])
  })
})
