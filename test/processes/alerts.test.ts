// @module-tag slow

/**
 * Tests that the operator learns of a lost quorum and of a damaged backup, through email, /statusz, the
 * heartbeat URL and exit codes.
 */

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '#test/fixtures/local-server.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { waitForFullBackup } from './losses/backed-up-shop.ts'

const patienceMs = 60_000

async function setAddresses(cluster: TestCluster, node: string): Promise<void> {
  const response = await fetch(cluster.url(node, '/api/admin/mail/settings'), {
    method: 'PUT',
    headers: { ...cluster.adminHeaders(), 'content-type': 'application/json', 'if-match': '*' },
    body: JSON.stringify({ senderAddress: 'shop@shop.test', merchantAddress: 'ada@shop.test' }),
  })
  expect(response.status).toBe(200)
}

function waitForMail(smtp: TestSmtpServer, pattern: RegExp) {
  const find = () => smtp.mails.find(({ source }) => pattern.test(source))
  return until(`an email matches ${pattern}`, find, patienceMs)
}

// This shop has no backup. With a backup, the survivor sends one more email if the other nodes die before
// the survivor has learned that the last change was copied.
test('the shop’s owner gets one email when the quorum is lost, and one when it is back', async () => {
  const smtp = await new TestSmtpServer().listen()
  onTestFinished(() => smtp.close())
  let pingCount = 0
  const port = await startServer((request, response) => {
    pingCount += Number(request.url === '/ping/the-secret')
    response.end('OK')
  })
  const env = {
    SOUK_SMTP_URL: smtp.url,
    SOUK_HEARTBEAT_URL: `http://127.0.0.1:${port}/ping/the-secret`,
    SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true',
    SOUK_ALERT_AFTER: '8s',
  }
  await withCluster({ nodes: 3, env }, async (cluster) => {
    const run = (...args: string[]) =>
      souk(...args, '--url', cluster.url('n3'), '--admin-token-file', join(cluster.directory, 'admin-token'))
    const probe = async (path: string): Promise<number> => (await fetch(cluster.url('n3', path))).status

    expect(await run('alerts', 'test')).toMatchObject({ code: 1, stdout: expect.stringContaining('Nobody') })
    await setAddresses(cluster, 'n3')
    expect(await run('alerts', 'test')).toMatchObject({ code: 0, stderr: '' })
    expect(await run('status', '--wait', '1m')).toMatchObject({ code: 0 })
    expect(await run('alerts', 'status')).toMatchObject({ code: 0 })
    await expect.poll(() => probe('/statusz')).toBe(200)

    await cluster.crash('n1')
    await cluster.crash('n2')
    const alert = await waitForMail(smtp, /^Subject: .* Alert: Orders are waiting/m)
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
    const pingsBefore = pingCount
    await until('the survivor sends a heartbeat', async () => pingCount > pingsBefore, patienceMs)

    await Promise.all([cluster.launch('n1'), cluster.launch('n2')])
    await waitForMail(smtp, /^Subject: .* Resolved: /m)
    expect(await run('status')).toMatchObject({ code: 0 })
    expect(smtp.mails).toHaveLength(3)
    for (const node of ['n1', 'n2', 'n3']) expect(cluster.log(node)).not.toContain('the-secret')
  })
}, 240_000)

test('a damaged backup causes an alert email, and a stale backup fails `souk backup verify --max-age`', async () => {
  const smtp = await new TestSmtpServer().listen()
  onTestFinished(() => smtp.close())
  const backups = temporaryDirectory()
  const env = {
    SOUK_SMTP_URL: smtp.url,
    SOUK_ALERT_AFTER: '8s',
    SOUK_BACKUP_TO: backups,
    SOUK_BACKUP_EVERY: '10s',
  }
  await withCluster({ nodes: 1, env }, async (cluster) => {
    await setAddresses(cluster, 'n1')
    await waitForFullBackup(cluster)
    await cluster.crash('n1')
    await expect
      .poll(() => souk('backup', 'verify', backups, '--max-age', '1s'))
      .toMatchObject({
        code: 1,
        stdout: expect.stringContaining('can be restored, but is stale'),
      })
    await cluster.restart('n1')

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
        return (await fetch(cluster.url('n1', '/statusz'))).status === 503
      },
      patienceMs,
    )
    await waitForMail(smtp, /fails its checksum/)
  })
}, 240_000)
