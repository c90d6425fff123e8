/** Real processes: a node whose disk is lost while the others are down opens no second shop, and comes back by an operator's word. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster } from '../worlds/real-cluster.ts'

test('a lost disk at a start of the whole cluster', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await cluster.verb('down')
    rmSync(join(cluster.directory, 'n1'), { recursive: true })
    await cluster.launch('n1')
    const reason = `no answer from 127.0.0.1:${cluster.basePort + 1002}`
    await until('n1 logs why it waits', () => cluster.log('n1').includes(reason))
    // The launcher shows that reason when it gives up.
    await expect(cluster.restart('n1', 0)).rejects.toThrow(
      /n1 is not ready[^]*this node is in no cluster yet/,
    )
    const readiness = await fetch(cluster.url('n1', '/readyz'))
    expect([readiness.status, await readiness.text()]).toEqual([
      503,
      expect.stringContaining('no answer from'),
    ])
    await Promise.all(['n2', 'n3'].map((node) => cluster.verb('start', node)))
    await cluster.verb('wipe', 'n1')
    const { nodes } = await cluster.verb('start', 'n1')
    expect(nodes.map(({ state }) => state)).toEqual(['ready', 'ready', 'ready'])
  })
})
