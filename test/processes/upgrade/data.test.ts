/**
 * This tree reads the data directory of every release that froze it, and the API shows what that release
 * showed.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { closing } from '../../../node/util/closing.ts'
import { until, withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import {
  addChanges,
  exchange,
  readRecording,
  type ApiRequest,
  type Exchange,
} from '../../formats/backups/exchanges.ts'
import { frozenReleases, history, installRelease } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { runProgram } from '../../harness/run-program.ts'
import { root } from '../../repository/sources.ts'
import { addSampleProducts, waitForConvergence } from '../cluster-state.ts'

async function sendAll(cluster: TestCluster, requests: readonly ApiRequest[]): Promise<Exchange[]> {
  const send = (path: string, init: RequestInit) => fetch(cluster.url('n1', path), init)
  const exchanges: Exchange[] = []
  for (const request of requests) exchanges.push(await exchange(send, request, cluster.adminToken()))
  return exchanges
}

test.for(frozenReleases)('the data directory of $version is read', needs(history), async (release) => {
  const old = installRelease(release)
  const { path, exchanges } = readRecording(release.version)
  await withCluster({ nodes: 1, release: old }, async (cluster) => {
    const directory = join(cluster.directory, 'n1')
    await cluster.crash('n1')
    rmSync(directory, { recursive: true })
    const restored = await runProgram(join(old, 'scripts/souk'), [
      'restore',
      path,
      '--data',
      directory,
      '--take-over',
      // The recorded node has a private address, at which something else may listen on this network.
      ...(release.version === '1.0.0-rc.2' ? [] : ['--force']),
    ])
    expect(restored).toMatchObject({ code: 0 })
    await cluster.command('up', '1')
    const write = { route: 'POST /api/admin/redirects', json: { path: '/newest', target: '/' } }
    expect(await sendAll(cluster, [write])).toMatchObject([{ status: 201 }])
    // Retries change the state of downloads and webhooks, and reads change the audit log and a key's last
    // use.
    const reads = exchanges.filter(
      ({ route }) => route.startsWith('GET') && !/remote-images|webhooks|audit-log|keys/.test(route),
    )
    const seen = await sendAll(cluster, reads)
    // A killed node leaves its write-ahead logs.
    await cluster.crash('n1')

    cluster.release = root
    await cluster.command('up', '1')
    expect(await sendAll(cluster, reads)).toMatchObject(
      seen.map((one) => ({ ...one, body: addChanges(release.version, one) })),
    )
    expect(cluster.log('n1')).not.toMatch(/is invalid here|diverged|is damaged/)
  })
})

function readLastIndex(cluster: TestCluster, node: string): unknown {
  using log = closing(new Database(join(cluster.directory, node, 'log.db'), { readonly: true }))
  return log.prepare('SELECT max("index") FROM entries').pluck().get()
}

test('a stopped cluster of 1.0.0-rc.2 starts, unless an entry needs its rules', needs(history), async () => {
  const old = installRelease(frozenReleases.at(-1)!)
  const nodes = ['n1', 'n2', 'n3']
  await withCluster({ nodes: 3, release: old }, async (cluster) => {
    const primary = (await cluster.status()).primary!
    const [behind, other] = nodes.filter((node) => node !== primary) as [string, string]
    const lastIndex = readLastIndex(cluster, primary)
    await Promise.all([cluster.pause(behind), cluster.pause(other)])
    const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json' }
    const request = { method: 'POST', headers, body: JSON.stringify({ path: '/unapplied', target: '/' }) }
    const lost = Promise.allSettled([fetch(cluster.url(primary, '/api/admin/redirects'), request)])
    await until('the entry is appended', async () => readLastIndex(cluster, primary) !== lastIndex)
    await Promise.all([...nodes.map((node) => cluster.crash(node)), lost])
    cluster.release = root
    expect(await cluster.run('start', primary)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('1.0.0-rc.2 has not applied log entry'),
    })

    cluster.release = old
    await cluster.command('up', '3')
    await waitForConvergence(cluster, nodes)
    // This node lacks entries that only the old rules can apply, so it needs a snapshot.
    await cluster.command('stop', behind)
    expect(
      (
        await fetch(cluster.url(other, '/api/admin/redirects'), {
          ...request,
          body: '{"path":"/a","target":"/"}',
        })
      ).status,
    ).toBe(201)
    await cluster.command('down')
    cluster.release = root
    await cluster.command('up', '3')
    await addSampleProducts(cluster, nodes)
    expect((await fetch(cluster.url(behind, '/a'), { redirect: 'manual' })).status).toBe(301)
    for (const node of nodes) expect(cluster.log(node)).not.toMatch(/can't be stored|differs from/)
  })
})
