/** When a join token stops being valid. */

import { expect, test } from 'vitest'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { dayMs } from '#util/durations.ts'

const forbidden = { code: 'forbidden' }

test('every node accepts a join token and records its uses, until the token expires', async () => {
  const cluster = await startCluster({ nodes: 3, eligible: 1 })
  const services = cluster.hosts.map(({ api }) => api.joinTokens)
  const { id } = await cluster.run(cluster.host('n2').api.joinTokens.create(10_000))
  await cluster.waitFor('all have it', () => services.every((tokens) => tokens.list().length === 1))
  await cluster.run(Promise.all(services.map((tokens, index) => tokens.redeem(id, `::${index}`))))
  expect(cluster.primary?.api.joinTokens.list()[0]?.usedBy.toSorted()).toEqual(['::0', '::1', '::2'])
  expect(await cluster.until(() => services.every((tokens) => tokens.list().length === 0), 11_000)).toBe(true)
  for (const tokens of services)
    await expect(cluster.run(tokens.redeem(id, '::1'))).rejects.toMatchObject(forbidden)
})

test('a partitioned node that has missed a revocation does not accept the revoked join token', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const primary = cluster.host('n1')
  const away = cluster.host('n3')
  await cluster.makePrimary(primary)
  const { id } = await cluster.run(away.api.joinTokens.create(dayMs))
  cluster.isolate(away)
  await cluster.run(primary.api.joinTokens.revoke(id))
  expect(away.api.joinTokens.list()).toHaveLength(1)
  await expect(cluster.run(away.api.joinTokens.redeem(id, '::1'))).rejects.toMatchObject({
    name: 'SoukError',
  })
  cluster.heal()
  await cluster.waitFor('it has the revocation', () => away.api.joinTokens.list().length === 0)
  expect(primary.api.joinTokens.list()).toEqual([])
})

test('a join token from before a backup is not valid in the restored shop', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { id } = await cluster.run(cluster.host('n1').api.joinTokens.create(dayMs))
  const restored = await restoredCluster(await cluster.run(takeBackup(cluster.host('n1'))), { nodes: 1 })
  await expect(restored.run(restored.host('n1').api.joinTokens.redeem(id, '::1'))).rejects.toMatchObject(
    forbidden,
  )
})
