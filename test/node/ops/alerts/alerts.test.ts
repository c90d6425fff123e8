/** Who sends alerts and heartbeats while hosts, links and the SMTP server fail. */

import { expect, test } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { sell } from '#test/node/ops/backup/bucket-shop.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'

const afterMs = 10_000
/** Long enough for any email that a change causes, or that must not come. */
const settleMs = 3 * afterMs
const monitor = 'https://monitor.test/ping/secret'

async function begin(nodes = 3, owners = ['ada@example.test']) {
  const cluster = await stockedCluster(nodes, { alertAfterMs: afterMs })
  const { network } = cluster
  const pings: number[] = []
  network.hasSmtp = () => true
  network.receivers.set(monitor, () => (pings.push(cluster.nowMs), { status: 200, text: 'OK' }))
  for (const host of cluster.hosts) {
    host.readShopProfile = () => ({ name: 'Kiln', url: 'https://shop.test', owners })
    host.heartbeatUrl = monitor
  }
  cluster.mayLog = /Orders are waiting/
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  await cluster.run(
    n1.api.settings.update(mailSetting, (now) => ({ ...now, senderAddress: 'shop@shop.test' })),
  )
  await cluster.runFor(afterMs)
  const smtp = network.mailServer
  let seen = 0
  /** Runs the cluster, and returns the subjects of the emails that are new. */
  const settle = async (durationMs = settleMs): Promise<string[]> => {
    await cluster.runFor(durationMs)
    const mails = smtp.mails.slice(seen)
    seen = smtp.mails.length
    return mails.map(({ subject }) => subject.replace('[Kiln] ', ''))
  }
  const countPings = (): number => pings.filter((atMs) => atMs > cluster.nowMs - 1.5 * afterMs).length
  return { cluster, smtp, pings, countPings, settle, n1, n2, n3 }
}

const listKinds = ({ api }: Host): string[] => api.cluster.health().troubles.map(({ kind }) => kind)

test('a dead host causes one alert email, even if the other nodes restart, and one more email when it is back', async () => {
  const { cluster, smtp, settle, n1, n2, n3 } = await begin()
  n3.kill()
  expect(await settle(afterMs - 1_000)).toEqual([])
  expect(await settle()).toEqual(['Alert: n3 is dead'])
  expect(smtp.mails[0]).toMatchObject({ to: 'ada@example.test', from: 'shop@shop.test' })
  expect(smtp.mails[0]!.text).toContain('What to do: Start n3.')
  for (const host of [n1, n2]) host.kill()
  for (const host of [n1, n2]) host.start()
  expect(await settle()).toEqual([])
  cluster.network.hasSmtp = (node) => node !== 'n1'
  n3.start()
  expect(await settle()).toEqual(['Resolved: n3 is dead'])
})

test('the last node of a cluster that has lost its quorum emails the owner, and sends a reminder a day later', async () => {
  const { cluster, smtp, settle, n1, n2 } = await begin()
  for (const host of [n1, n2]) host.kill()
  expect(await settle()).toEqual(['Alert: Orders are waiting: 1 of 3 voters is alive (and 1 more)'])
  expect(smtp.mails[0]!.text).toMatch(
    /Start n1 or n2[^]*souk recover[^]*troubles\/quorum-lost\.md[^]*If n3 is only cut off/,
  )
  cluster.setClusterTime(dayMs)
  expect(await settle()).toEqual([expect.stringMatching(/^Reminder: Orders are waiting/)])
})

test('a rolling restart causes no alert email, and the heartbeats to the monitor continue without duplicates', async () => {
  const { cluster, pings, settle } = await begin()
  for (const host of cluster.hosts) {
    await cluster.run(host.stop())
    await cluster.runFor(afterMs / 2)
    await cluster.bringBack(host)
    await cluster.runFor(afterMs / 2)
  }
  expect(await settle()).toEqual([])
  const gapsMs = pings.slice(1).map((atMs, position) => atMs - pings[position]!)
  expect(Math.max(...gapsMs)).toBeLessThan(2 * afterMs)
  expect(gapsMs.at(-1)).toBeGreaterThanOrEqual(afterMs - 100)
})

test.each([1, 3])(
  'when n%i is partitioned off, each side sends its own alert, and only one email reports the resolution',
  async (number) => {
    const { cluster, settle } = await begin()
    cluster.isolate(cluster.host(`n${number}`))
    expect((await settle()).toSorted()).toEqual([
      expect.stringMatching(/^Alert: Orders are waiting/),
      `Alert: n${number} is unresponsive`,
    ])
    cluster.heal()
    expect(await settle(2 * settleMs)).toEqual([expect.stringMatching(/^Resolved: /)])
  },
)

test('a host that had no network does not send its outdated alerts when it is back', async () => {
  const { cluster, smtp, settle, n1 } = await begin()
  const down = { failedAt: 'connection', status: null, text: 'no route' } as const
  smtp.refuse = ({ text }) => (text.includes('as n1 sees') ? down : null)
  cluster.isolate(n1)
  expect(await settle()).toEqual(['Alert: n1 is unresponsive'])
  cluster.heal()
  await cluster.poll('n1 is back', () => listKinds(n1).every((kind) => kind === 'alerts-failing'))
  await cluster.runFor(3_000)
  smtp.refuse = () => null
  expect(await settle()).toEqual(['Resolved: n1 is unresponsive'])
})

test('while an alert can’t be sent because the SMTP server is down, heartbeats to the monitor stop, and the alert is sent when the server is back', async () => {
  const { smtp, countPings, settle, n1, n3 } = await begin()
  smtp.isDown = true
  n3.kill()
  expect(await settle(2 * settleMs)).toEqual([])
  expect(listKinds(n1)).toEqual(['dead', 'alerts-failing'])
  expect(countPings()).toBe(0)
  // Two nodes, each at most twice within `afterMs`.
  expect(smtp.attempts).toBeLessThanOrEqual(20)
  smtp.isDown = false
  expect(await settle()).toEqual(['Alert: n3 is dead'])
  expect(listKinds(n1)).toEqual(['dead'])
  expect(countPings()).toBeGreaterThan(0)
})

test('a problem that began and ended during an SMTP outage is reported in a single “Resolved” email', async () => {
  const { smtp, settle, n3 } = await begin()
  smtp.isDown = true
  n3.kill()
  await settle()
  n3.start()
  await settle()
  smtp.isDown = false
  expect(await settle()).toEqual(['Resolved: n3 is dead'])
})

test('an owner’s full mailbox does not delay the alert to other owners, and is retried with the same Message-ID', async () => {
  const { smtp, settle, n3 } = await begin(3, ['full@example.test', 'gone@example.test', 'ada@example.test'])
  const attempts: { to: string; messageId: string }[] = []
  let isFull = true
  smtp.refuse = ({ to, messageId, isProbe }) => {
    if (!isProbe) attempts.push({ to, messageId })
    if (to.startsWith('gone')) return { failedAt: 'recipient', status: 550, text: '550 5.1.1 unknown' }
    return to.startsWith('full') && isFull ? { failedAt: 'recipient', status: 450, text: '450 full' } : null
  }
  n3.kill()
  await settle()
  isFull = false
  await settle()
  expect(smtp.mails.map(({ to }) => to)).toEqual(['ada@example.test', 'full@example.test'])
  expect(attempts.filter(({ to }) => to.startsWith('gone'))).toHaveLength(1)
  expect(attempts.length).toBeGreaterThan(4)
  expect(new Set(attempts.map(({ messageId }) => messageId)).size).toBe(3)
})

test('if the SMTP server refuses to relay, the alert still reaches an owner at the server’s own domain', async () => {
  const { smtp, settle, n3 } = await begin(3, ['ada@far.test', 'bo@local.test'])
  smtp.refuse = ({ to }) =>
    to.endsWith('@local.test') ? null : { failedAt: 'recipient', status: 550, text: '550 Invalid recipient' }
  n3.kill()
  await settle()
  expect(smtp.mails.map(({ to }) => to)).toEqual(['bo@local.test'])
})

test('if no node can send email, a lasting problem is logged, and heartbeats to the monitor stop until it ends', async () => {
  const { cluster, countPings, settle, n3 } = await begin()
  cluster.network.hasSmtp = () => false
  n3.kill()
  await settle()
  expect(countPings()).toBe(0)
  expect(cluster.events.filter((line) => line.includes('no alert is sent'))).toHaveLength(1)
  n3.start()
  await settle()
  expect(countPings()).toBeGreaterThan(0)
})

test('a problem that only one node sees causes one alert, and the other nodes also report that there is a problem', async () => {
  const { settle, n1, n3 } = await begin()
  let isPresent = true
  const issue = {
    kind: 'certificate',
    nodes: ['n3'],
    sentence: 'It expired.',
    remedy: 'Replace it.',
  } as const
  n3.api.troubles.add(() => (isPresent ? [issue] : []))
  expect(await settle(2 * settleMs)).toEqual(['Alert: It expired'])
  expect(n1.api.alerts.hasTrouble()).toBe(true)
  isPresent = false
  expect(await settle()).toEqual(['Resolved: It expired'])
  expect(n1.api.alerts.hasTrouble()).toBe(false)
})

test('a failing heartbeat to the monitor causes an alert that reveals no part of the secret URL', async () => {
  const { cluster, smtp, settle, n1 } = await begin()
  cluster.network.receivers.set(monitor, () => ({
    status: null,
    text: `ENOTFOUND monitor.test for ${monitor}`,
  }))
  expect(await settle()).toEqual([expect.stringMatching(/^Alert: The heartbeat to your monitor fails/)])
  const shown = JSON.stringify([smtp.mails, n1.api.cluster.view(), n1.api.alerts.status(), cluster.events])
  expect(shown).not.toMatch(/monitor\.test|ping\/secret/)
})

test('if the SMTP server is down and order emails are waiting, the status reports that, and heartbeats to the monitor stop', async () => {
  const { cluster, smtp, countPings, n1 } = await begin(1)
  smtp.isDown = true
  await sell(cluster)
  await cluster.runFor(2 * settleMs)
  expect(listKinds(n1)).toEqual(['mail-failing', 'alerts-failing'])
  expect(countPings()).toBe(0)
})
