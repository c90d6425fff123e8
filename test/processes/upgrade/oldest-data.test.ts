// @module-tag slow

/** This tree starts on the data directories of 1.0.0-rc.2. */

import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { closing } from '../../../node/util/closing.ts'
import { until, withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { frozenReleases, history, installRelease } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { root } from '../../repository/sources.ts'
import { addSampleProducts, waitForConvergence, waitForPrimary } from '../cluster-state.ts'
import { expectDataRead, useRelease } from './released-data.ts'

const oldest = frozenReleases.at(-1)!

test('the data directory of 1.0.0-rc.2 is read', needs(history), async () => {
  await expectDataRead(oldest)
})

function readLastIndex(cluster: TestCluster, node: string): unknown {
  using log = closing(new Database(join(cluster.directory, node, 'log.db'), { readonly: true }))
  return log.prepare('SELECT max("index") FROM entries').pluck().get()
}

test('a stopped cluster of 1.0.0-rc.2 starts, unless an entry needs its rules', needs(history), async () => {
  const old = installRelease(oldest)
  const nodes = ['n1', 'n2', 'n3']
  await withCluster({ nodes: 3, release: old }, async (cluster) => {
    const primary = await waitForPrimary(cluster, nodes)
    const [behind, other] = nodes.filter((node) => node !== primary) as [string, string]
    const lastIndex = readLastIndex(cluster, primary)
    await Promise.all([cluster.pause(behind), cluster.pause(other)])
    const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json' }
    const request = { method: 'POST', headers, body: JSON.stringify({ path: '/unapplied', target: '/' }) }
    const lost = Promise.allSettled([fetch(cluster.url(primary, '/api/admin/redirects'), request)])
    await until('the entry is appended', async () => readLastIndex(cluster, primary) !== lastIndex)
    await Promise.all([...nodes.map((node) => cluster.crash(node)), lost])
    useRelease(cluster, root)
    expect(await cluster.run('start', primary)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('1.0.0-rc.2 has not applied log entry'),
    })

    useRelease(cluster, old)
    await cluster.command('up', '3')
    await waitForConvergence(cluster, nodes)
    // This node lacks entries that only the old rules can apply, so it needs a snapshot.
    await cluster.stop(behind)
    expect(
      (
        await fetch(cluster.url(other, '/api/admin/redirects'), {
          ...request,
          body: '{"path":"/a","target":"/"}',
        })
      ).status,
    ).toBe(201)
    await cluster.command('down')
    useRelease(cluster, root)
    await cluster.command('up', '3')
    await addSampleProducts(cluster, nodes)
    expect((await fetch(cluster.url(behind, '/a'), { redirect: 'manual' })).status).toBe(301)
    for (const node of nodes) expect(cluster.log(node)).not.toMatch(/can't be stored|differs from/)
  })
})
