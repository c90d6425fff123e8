import { expect, onTestFinished, test, vi } from 'vitest'
import { ProductLoader } from '#node/shop/search/loader.ts'
import { changeCatalog, stockedCluster } from '#test/fixtures/simulated-cluster.ts'

test('loading products into memory makes a node not ready only after a start or a snapshot', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.host('n1')
  const loading = vi.spyOn(ProductLoader.prototype, 'loadingLists')
  onTestFinished(() => loading.mockRestore())
  const findReason = async (cause: () => unknown) => {
    const loaded = Promise.withResolvers<void>()
    loading.mockReturnValue(loaded.promise)
    await cause()
    await cluster.runFor(3_000)
    const { reason } = host.api.cluster.ready()
    // A drain would move the primary role.
    expect(host.parts.draining.ownReason()).toBeNull()
    loaded.resolve()
    await cluster.poll('the node is ready', () => host.api.cluster.ready().ready)
    return reason
  }
  host.kill()
  expect(await findReason(() => host.start())).toBe('is loading its products')
  expect(await findReason(() => host.parts.shop.replaced.emit('full'))).toBe('is loading its products')
  expect(await findReason(() => cluster.run(changeCatalog(host)))).toBe('ready')
})
