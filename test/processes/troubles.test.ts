// @module-tag slow

/**
 * Tests that real nodes report a rejected Stripe key, a failing webhook and a failed reload of secrets, and
 * tell the shop's owner when these problems are resolved.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '#test/fixtures/local-server.ts'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { lamp } from '#test/fixtures/shop.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { StripeServer } from '#test/fixtures/stripe/server.ts'

const patience = { timeout: 90_000, interval: 500 }

test('when Stripe rejects the API key, `souk status` and /statusz fail and an alert is sent, but /readyz still succeeds', async () => {
  const smtp = await new TestSmtpServer().listen()
  onTestFinished(() => smtp.close())
  const stripe = await new StripeServer().start()
  onTestFinished(() => stripe.close())
  let receiverStatus = 503
  const port = await startServer((_request, response) => response.writeHead(receiverStatus).end())
  const secrets = stripe.writeEnvironment(temporaryDirectory())
  const env = {
    ...secrets,
    SOUK_SMTP_URL: smtp.url,
    SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true',
    SOUK_ALERT_AFTER: '4s',
  }
  await withCluster({ nodes: 3, env }, async (cluster) => {
    const token = join(cluster.directory, 'admin-token')
    const status = (...args: string[]) =>
      souk('status', ...args, '--url', cluster.url('n3'), '--admin-token-file', token)
    const get = (path: string) => fetch(cluster.url('n3', path))
    const put = async (path: string, body: object, more = {}): Promise<void> => {
      const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json', ...more }
      const response = await fetch(cluster.url('n3', path), {
        method: 'PUT',
        headers,
        body: JSON.stringify(body),
      })
      expect(response.ok).toBe(true)
    }
    const useKey = (key: string, ...nodes: string[]): void => {
      writeFileSync(secrets['SOUK_STRIPE_KEY_FILE']!, key)
      for (const node of nodes) process.kill(cluster.pid(node), 'SIGHUP')
    }
    const readLastMail = () => smtp.mails.at(-1)?.source ?? ''
    const addresses = { senderAddress: 'shop@shop.test', merchantAddress: 'ada@shop.test' }
    await put('/api/admin/mail/settings', addresses, { 'if-match': '*' })
    await put('/api/admin/webhooks/books', { url: `http://127.0.0.1:${port}/` })
    await put('/api/admin/products/lamp', lamp)

    useKey('sk_test_revoked', 'n1', 'n2', 'n3')
    for (const text of ['Webhook books is failing', 'Stripe rejects the API key'])
      await expect.poll(readLastMail, patience).toContain(text)
    expect(await status()).toMatchObject({ code: 1, stdout: expect.stringMatching(/^Orders are refused/) })
    expect(await status('--wait', '1m')).toMatchObject({ code: 0 })
    expect((await get('/statusz')).status).toBe(503)
    expect((await get('/readyz')).status).toBe(200)

    useKey('malformed', 'n1')
    await expect
      .poll(async () => await (await get('/api/cluster')).text(), patience)
      .toContain('n1 could not reload')

    receiverStatus = 200
    useKey(stripe.account.key, 'n1', 'n2', 'n3')
    await expect.poll(readLastMail, patience).toContain('has no open alert any more')
    await expect.poll(async () => (await get('/statusz')).status, patience).toBe(200)
  })
})
