// @module-tag gate

/**
 * Tests the protections that only `server/main.ts` and the launcher turn on. In-process tests can't cover
 * them, because those tests inject their own dependencies.
 */

import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome } from './api-client.ts'

test('without --webhooks-to-private-addresses, a node neither accepts nor calls a webhook at a private address', async () => {
  let calls = 0
  const receiver = createServer((_request, response) => response.end(String((calls += 1))))
  onTestFinished(() => receiver.close().closeAllConnections())
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const json = { url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`, events: ['order'] }
  await withCluster({ nodes: 1, env: { SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true' } }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1'])
    const call = (method: string, path: string, body?: object) =>
      api.requestWithRetry(`/api/admin/webhooks/${path}`, { method, token: api.admin, json: body })
    await call('PUT', 'books', json)
    await call('POST', 'books/test')
    expect(calls).toBe(1)

    await cluster.crash('n1')
    delete cluster.env['SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES']
    await cluster.restart('n1')
    expect((await call('POST', 'books/test')).text).toContain('it has a private address')
    expect(calls).toBe(1)
    expect((await call('PUT', 'other', json)).text).toContain('it has a private address')
  })
})

test('by default, rate limits apply, the launcher wipes the only node only with --yes, and a node notices deleted files', async () => {
  await withCluster({ nodes: 1, env: { SOUK_DISABLE_BUDGETS: 'false' } }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1'])
    // The smallest budget: ten feeds at once, then one a minute.
    const feeds: string[] = []
    while (feeds.length < 20) feeds.push(outcome(await api.request('n1', '/feeds/google.xml')))
    expect(feeds).toContain('429 too-many-requests')

    expect(await cluster.run('wipe', 'n1')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('--yes'),
    })

    rmSync(join(cluster.directory, 'n1', 'images'), { recursive: true })
    // When it notices, the node cuts its open connections, so that it acknowledges nothing more.
    const probe = () => api.request('n1', '/readyz').then(outcome, () => 'no response')
    await until('n1 reports the loss', async () => (await probe()) === '503 storage-failed')
  })
})

test('the console of every node names a variable that one node ignores, until that node restarts without it', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const read = async (node: string, path: string) => (await fetch(cluster.url(node, path))).text()
    const sentence = 'n2 ignores settings that this release does not know: SOUK_PAYMENT_URL.'
    await cluster.stop('n2')
    cluster.env['SOUK_PAYMENT_URL'] = 'https://pay.example/the-secret'
    await cluster.restart('n2')
    for (const node of ['n1', 'n2', 'n3']) {
      await until(`${node} shows the variable`, async () => (await read(node, '/cluster')).includes(sentence))
      for (const path of ['/cluster', '/api/cluster'])
        expect(await read(node, path)).not.toContain('the-secret')
    }

    await cluster.stop('n2')
    delete cluster.env['SOUK_PAYMENT_URL']
    await cluster.restart('n2')
    await until('the trouble has ended', async () => (await read('n1', '/cluster')).includes('is healthy'))
  })
})
