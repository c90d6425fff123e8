import { expect, test } from 'vitest'
import { collectionSchema } from '#node/shop/collections/collection.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

const named = (handle: string) => () => collectionSchema.parse({ handle, title: handle, sort: 'manual' })

test('concurrent edits of different collections on several nodes all take effect', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const services = cluster.hosts.map(({ api }) => api.collections)
  await cluster.run(Promise.all(services.map((service, at) => service.put(`c${at}`, named(`c${at}`)))))
  expect(await cluster.until(() => services.every(({ all }) => all.length === 3), 1_000)).toBe(true)
})
