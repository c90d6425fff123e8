/**
 * This tree reads the data directory of every release that froze it, and the API shows what that release
 * showed.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { exchange, readRecording, type ApiRequest, type Exchange } from '../../formats/backups/exchanges.ts'
import { frozenReleases, history, installRelease, releases } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { runProgram } from '../../harness/run-program.ts'
import { root } from '../../repository/sources.ts'

async function sendAll(cluster: TestCluster, requests: readonly ApiRequest[]): Promise<Exchange[]> {
  const send = (path: string, init: RequestInit) => fetch(cluster.url('n1', path), init)
  const exchanges: Exchange[] = []
  for (const request of requests) exchanges.push(await exchange(send, request, cluster.adminToken()))
  return exchanges
}

// Vitest fails a file that has no test.
test.runIf(frozenReleases.length === 0)('only 1.0.0-rc.1 has not frozen its data directory', () => {
  expect(releases).toMatchObject([{ version: '1.0.0-rc.1' }])
})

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
    // A killed node leaves its write-ahead logs, and entries that the next release applies again.
    await cluster.crash('n1')

    cluster.release = root
    await cluster.command('up', '1')
    expect(await sendAll(cluster, reads)).toMatchObject(seen)
    expect(cluster.log('n1')).not.toMatch(/is invalid here|diverged|is damaged/)
  })
})
