/**
 * Read-your-writes in the admin UI behind a load balancer, where each page may come from a different node.
 */

import { expect, test } from 'vitest'
import { adminToken, fetchFrom, startShop, type TestResponse, type TestNode } from '#test/fixtures/shop.ts'

const type = 'application/x-www-form-urlencoded'

/** A client with a cookie jar. */
class Visitor {
  readonly #cookies = new Map<string, string>()

  async request(app: TestNode, path: string, body?: string): Promise<TestResponse> {
    const cookie = [...this.#cookies].map(([name, value]) => `${name}=${value}`).join('; ')
    const headers = { cookie, accept: 'text/html' }
    const response = await fetchFrom(app, path, { headers, ...(body === undefined ? {} : { type, body }) })
    for (const set of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(set) ?? []
      this.#cookies.set(name, value)
    }
    return response
  }
}

test('an admin page on a lagging node waits for the catalog version that the browser last saw, but only until a timeout', async () => {
  const { cluster, apps, app } = await startShop({ nodes: 3 })
  const { primary } = app.node.cluster.view()
  const other = apps.slice(1).find(({ host }) => host.name !== primary?.node) as TestNode
  const visitor = new Visitor()
  await visitor.request(app, '/admin/login', `token=${adminToken}`)
  await visitor.request(other, '/admin')
  cluster.network.partition([cluster.hosts.filter((host) => host !== other.host).map(({ id }) => id)])
  const made = await visitor.request(
    app,
    '/admin/new',
    'handle=cup&title=Cup&sku.0=CUP&price.0=5&status=draft',
  )
  expect(made.status).toBe(303)
  const followed = visitor.request(other, made.headers.get('location') ?? '')
  cluster.network.heal()
  expect((await followed).status).toBe(200)
  const { app: anew } = await startShop()
  expect((await visitor.request(anew, '/admin')).status).toBe(200)
})
