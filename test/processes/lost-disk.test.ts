/**
 * A node that lost its disk must not bootstrap a second cluster while the others are down. An operator
 * readmits it.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'

test('a node that lost its disk does not start a second cluster while the other nodes are down', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await cluster.command('down')
    rmSync(join(cluster.directory, 'n1'), { recursive: true })
    await cluster.launch('n1')
    const reason = `no response from 127.0.0.1:${cluster.basePort + 1002}`
    await until('n1 logs why it waits', () => cluster.log('n1').includes(reason))
    // The launcher shows that reason when it gives up.
    await expect(cluster.restart('n1', 0)).rejects.toThrow(
      /n1 is not ready[^]*this node is not in a cluster yet/,
    )
    const readiness = await fetch(cluster.url('n1', '/readyz'))
    expect(readiness.status).toBe(503)
    expect(await readiness.text()).toEqual(expect.stringContaining('no response from'))
    await Promise.all(['n2', 'n3'].map((node) => cluster.command('start', node)))
    await cluster.command('wipe', 'n1')
    const { nodes } = await cluster.command('start', 'n1')
    expect(nodes.map(({ state }) => state)).toEqual(['ready', 'ready', 'ready'])
  })
})
