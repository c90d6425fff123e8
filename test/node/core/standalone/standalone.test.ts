/** Shows that the core works without the shop, by running a counter module on it. */

import { expect, test } from 'vitest'
import { analyzeFile } from '#test/repository/sources.ts'
import { CounterCluster, logEntriesMax, type CounterNode } from './cluster.ts'

async function startVoters(): Promise<{
  cluster: CounterCluster
  primary: CounterNode
  secondary: CounterNode
}> {
  const cluster = new CounterCluster()
  const nodes = ['n1', 'n2', 'n3'].map((name) => cluster.start(name))
  const isPrimary = ({ parts }: CounterNode): boolean => parts.log.isPrimary()
  await cluster.until(
    'all three vote',
    () =>
      nodes.some(isPrimary) &&
      nodes.every(
        ({ parts: { raftDriver } }) =>
          raftDriver.config.voters.length === 3 && raftDriver.raft.pendingConfigIndex === 0,
      ),
  )
  const primary = nodes.find(isPrimary) as CounterNode
  return { cluster, primary, secondary: nodes.find((node) => node !== primary) as CounterNode }
}

const readLocal = (node: CounterNode): number => node.services.counter.readLocal('visits')

test('an increment applies exactly once when the primary dies between commit and response', async () => {
  const { cluster, primary, secondary } = await startVoters()
  const { counter } = secondary.services
  const first = counter.increment('visits', 'first')
  await cluster.until('the primary has committed it', () => readLocal(primary) === 1)
  // The response is lost, so the secondary sends the command again, to the next primary.
  cluster.isolate(primary)
  cluster.kill(primary)
  expect(await cluster.run(first)).toBe(1)
  expect(cluster.nodes.some(({ parts }) => parts.log.isPrimary())).toBe(true)
  expect(await cluster.run(counter.increment('visits', 'first'))).toBe(1)
  expect(await cluster.run(counter.increment('visits', 'second'))).toBe(2)
  expect(await cluster.run(counter.read('visits'))).toBe(2)
})

test('a non-voter that joins late gets the earlier increments and follows later ones', async () => {
  const { cluster, primary } = await startVoters()
  await cluster.run(primary.services.counter.increment('visits', 'first'))
  const late = cluster.start('n4')
  await cluster.until(
    'it has caught up',
    () => readLocal(late) === 1 && late.parts.readiness.reason() === null,
  )
  expect(await cluster.run(late.services.counter.increment('visits', 'second'))).toBe(2)
  await cluster.until('it has the new value', () => readLocal(late) === 2)
  expect(late.parts.stores.log.lastIndex()).toBe(0)
})

test('a voter that has missed compacted entries catches up by snapshot, including the stored results of earlier commands', async () => {
  const { cluster, primary, secondary } = await startVoters()
  const missedIndex = secondary.parts.stores.log.lastIndex() + 1
  cluster.kill(secondary)
  const count = 3 * logEntriesMax
  for (let number = 1; number <= count; number += 1)
    await cluster.run(primary.services.counter.increment('visits', `visit-${number}`))
  await cluster.until('both logs are compacted', () =>
    cluster.nodes.every(({ parts }) => parts.stores.log.snapshotIndex() > missedIndex),
  )
  // Raft would still send the compacted entries from its in-memory cache.
  for (const node of cluster.nodes) {
    cluster.kill(node)
    cluster.start(node.parts.nodeConfig.node)
  }
  const restarted = cluster.start(secondary.parts.nodeConfig.node)
  const installed: string[] = []
  restarted.parts.stores.shop.replaced.on((kind) => installed.push(kind))
  await cluster.until('it has caught up', () => installed.length > 0 && readLocal(restarted) === count)
  expect(installed).toEqual(['full'])
  await cluster.run(restarted.parts.control.handOver(restarted.parts.nodeConfig.node))
  expect(await cluster.run(restarted.services.counter.increment('visits', 'visit-7'))).toBe(7)
  expect(await cluster.run(restarted.services.counter.read('visits'))).toBe(count)
})

test('the core runs without importing any file of the shop', () => {
  const loaded = new Set(['test/node/core/standalone/standalone.test.ts'])
  // A Set's iterator also visits what is added during the iteration.
  for (const path of loaded)
    for (const { target, typeOnly } of analyzeFile(path).imports)
      if (!typeOnly && target.endsWith('.ts')) loaded.add(target)
  expect(loaded).toContain('node/core/raft/raft.ts')
  expect([...loaded].filter((path) => !/^(util|node\/core|test)\//.test(path))).toEqual([])
})
