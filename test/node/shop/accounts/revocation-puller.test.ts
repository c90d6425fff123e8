/** Counts what a node that catches up on revocations pulls. */

import { expect, test } from 'vitest'
import { revocationChanges } from '#node/shop/accounts/messages.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

test('when a node pulls revocations page by page, an erased account appears only in its own page, not in the earlier pages of logouts', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const node = cluster.host('n1')
  const begin = 1_000
  const end = 1_200
  node.stores.shop.transaction(({ accounts }) => {
    for (let index = begin; index < end; index += 1)
      accounts.appendRevoked({ index, tokens: [{ id: `token-${index}`, expiresAtMs: 1 }] })
    accounts.delete(cluster.account(), end)
  })
  const erasedPerPage: number[] = []
  for (let afterIndex = 0; afterIndex < end;) {
    const page = await cluster.request(node, node, revocationChanges.rpc, { afterIndex })
    erasedPerPage.push(page.erased.length)
    afterIndex = page.throughIndex
  }
  expect(erasedPerPage).toEqual([0, 0, 0, 0, 1])
})
