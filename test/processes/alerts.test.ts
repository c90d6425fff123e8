// @module-tag slow

/**
 * An operator is told of a dead host and a damaged backup: by e-mail, a probe, a heartbeat and exit codes.
 */

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../fixtures/local-server.ts'
import { until, withCluster } from '../fixtures/real-cluster.ts'
import { TestSmtpServer } from '../fixtures/smtp-server.ts'
import { souk } from '../fixtures/souk.ts'
import { temporaryDirectory } from '../fixtures/stores.ts'
import { fetchStatus } from './cluster-state.ts'

const patienceMs = 60_000

test('the owner is told of a lost quorum, of its end, and of a damaged backup', async () => {
  const smtp = await new TestSmtpServer().listen()
  onTestFinished(() => smtp.close())
  let pingCount = 0
  const port = await startServer((request, response) => {
    pingCount += Number(request.url === '/ping/the-secret')
    response.end('OK')
  })
  const backups = temporaryDirectory()
  const env = {
    SOUK_SMTP_URL: smtp.url,
    SOUK_HEARTBEAT_URL: `http://127.0.0.1:${port}/ping/the-secret`,
    SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true',
    SOUK_ALERT_AFTER: '8s',
    SOUK_BACKUP_TO: backups,
    SOUK_BACKUP_EVERY: '10s',
  }
  await withCluster({ nodes: 3, env }, async (cluster) => {
    const run = (...args: string[]) =>
      souk(...args, '--url', cluster.url('n3'), '--admin-token-file', join(cluster.directory, 'admin-token'))
    const put = async (path: string, body: object): Promise<void> => {
      const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json', 'if-match': '*' }
      const response = await fetch(cluster.url('n3', path), {
        method: 'PUT',
        headers,
        body: JSON.stringify(body),
      })
      expect(response.status).toBe(200)
    }
    const probe = async (path: string): Promise<number> => (await fetch(cluster.url('n3', path))).status
    const waitForMail = (subject: RegExp) =>
      until(
        `an e-mail matches ${subject}`,
        async () => smtp.mails.find(({ source }) => subject.test(source)),
        patienceMs,
      )

    expect(await run('alerts', 'test')).toMatchObject({ code: 1, stdout: expect.stringContaining('Nobody') })
    await put('/api/admin/mail/settings', {
      senderAddress: 'shop@shop.test',
      merchantAddress: 'ada@shop.test',
    })
    expect(await run('alerts', 'test')).toMatchObject({ code: 0, stderr: '' })
    expect(await run('status', '--wait', '1m')).toMatchObject({ code: 0 })
    expect(await run('alerts', 'status')).toMatchObject({ code: 0 })
    await expect.poll(() => probe('/statusz')).toBe(200)

    // Wait until the backup has the new settings. Nothing is copied without a primary, so a change that is
    // still waiting would cause one more e-mail, which says that the backup is behind.
    await until('the backup is current', async () => (await fetchStatus(cluster, 'n3')).backup?.lagMs === 0)
    await cluster.crash('n1')
    await cluster.crash('n2')
    const alert = await waitForMail(/^Subject: .* Alert: Orders are waiting/m)
    expect(alert).toMatchObject({ to: 'ada@shop.test', source: expect.stringContaining('Start n1 or n2') })
    expect(await run('status')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('n1 and n2 are dead'),
    })
    expect(await run('alerts', 'status')).toMatchObject({ code: 1 })
    expect({ statusz: await probe('/statusz'), readyz: await probe('/readyz') }).toEqual({
      statusz: 503,
      readyz: 200,
    })
    expect(await run('backup', 'verify', backups, '--max-age', '1s')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('can be restored, but is stale'),
    })
    const pingsBefore = pingCount
    await until('the survivor sends a heartbeat', async () => pingCount > pingsBefore, patienceMs)

    await Promise.all([cluster.launch('n1'), cluster.launch('n2')])
    await waitForMail(/^Subject: .* Resolved: /m)
    expect(await run('status')).toMatchObject({ code: 0 })
    expect(smtp.mails).toHaveLength(3)

    const flipped = new Set<string>()
    await until(
      'a flipped bit is found',
      async () => {
        const path = globSync(join(backups, 'shops/*/*/part/*')).toSorted().at(-1)!
        if (!flipped.has(path))
          writeFileSync(
            path,
            readFileSync(path).map((byte, at) => byte ^ Number(at === 99)),
          )
        flipped.add(path)
        return (await probe('/statusz')) === 503
      },
      patienceMs,
    )
    await waitForMail(/fails its checksum/)
    for (const node of ['n1', 'n2', 'n3']) expect(cluster.log(node)).not.toContain('the-secret')
  })
}, 240_000)
