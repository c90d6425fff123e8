/** The steps that go through the table of docs/operating/snapshots.md, on three hosts and on one. */

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '#test/fixtures/real-cluster.ts'
import type { Host } from './host.ts'
import {
  a,
  b,
  c,
  follow,
  hosts,
  internet,
  joinOthers,
  listLostPurchases,
  onAll,
  orderAndBackUp,
  placeOrderAt,
  s3,
  smtp,
  step,
  waitForHttps,
  waitForStatus,
  waitUntilHealthy,
} from './scene.ts'
import { sh } from './shell.ts'

type BucketState = 'up' | 'down' | 'absent'

/** The disks from which a, b and c boot, and the hosts that boot on another machine. */
type Boot = { readonly disks: readonly [string, string, string]; readonly moved?: readonly Host[] }

/** A node takes a pause of more than 30 seconds for a snapshot with memory. */
const pauseMs = 32_000

const current = ['current', 'current', 'current'] as const
const old = ['old', 'old', 'old'] as const

/** The rows in which all three hosts go on hold, whatever the state of the bucket. */
const heldRows: Record<string, Boot> = {
  'all disks move to other machines': { disks: current, moved: hosts },
  'snapshots boot on other machines': { disks: old, moved: hosts },
  'snapshots of different moments boot': { disks: ['first', 'second', 'third'] },
}

/** The rows in which the shop sells, whatever the state of the bucket. */
const sellingRows: Record<string, Boot> = {
  'all hosts restart after a crash': { disks: current },
  'one disk moves to another machine': { disks: current, moved: [a] },
}

async function setBucketReachable(host: Host, isReachable: boolean): Promise<void> {
  const rule = `ipproto tcp dport ${new URL(s3.endpoint).port} prohibit`
  await sh(`ip -n ${host.name} rule del ${rule} || true`)
  if (!isReachable) await sh(`ip -n ${host.name} rule add ${rule}`)
}

/** Cuts the power of all hosts, and saves their disks. The hosts stay off. */
async function saveAll(snapshot: string): Promise<void> {
  await onAll((host) => host.powerOff())
  await onAll((host) => host.takeSnapshot(`${snapshot}-${host.name}`))
}

async function bootAll({ disks, moved = [] }: Boot, bucket: BucketState): Promise<void> {
  await onAll((host) => host.wipe())
  await onAll(async (host) => {
    await setBucketReachable(host, bucket !== 'down')
    await host.bootSnapshot(`${disks[hosts.indexOf(host)]}-${host.name}`, {
      isSameMachine: !moved.includes(host),
      edit: bucket === 'absent' ? 'sed -i /^SOUK_BACKUP_TO=/d etc/souk/souk.env' : '',
    })
  })
}

/** Checks that a host is on hold and names the command, serves pages, and leaves an order pending. */
async function expectHold(host: Host): Promise<void> {
  await waitForStatus(host, /the shop is on hold[^]*souk recover/)
  await waitForHttps(host)
  assert.equal((await placeOrderAt(host)).status, 'pending')
}

async function expectSale(host: Host): Promise<void> {
  await waitForHttps(host)
  await until(`${host.name} sells`, async () => (await placeOrderAt(host)).status === 'placed')
}

/** Follows the page on the hold, and chooses the full recovery, as an operator must for a snapshot. */
async function recover(host: Host): Promise<void> {
  const offer = await follow(host, 'This host should be the shop')
  const confirmation = /For a full recovery, repeat with --confirm (\w+)\r?$/m.exec(offer)?.[1]
  assert(confirmation !== undefined, 'the bucket has nothing that can’t be added')
  await follow(host, 'Finish the recovery', { CONFIRMATION: confirmation })
  internet.listFirst(host)
  await waitForHttps(host)
  assert.deepEqual(await listLostPurchases(host), [])
}

/**
 * Goes through the rows for three hosts. The hosts must run a healthy shop, and do so again afterward. With
 * the bucket down or absent, they sell from copies of their disks that are then thrown away.
 */
export async function testThreeHosts(): Promise<void> {
  await step('The provider takes snapshots of three hosts', async () => {
    internet.listFirst(a)
    await saveAll('old')
    await onAll((host) => host.powerOn())
    await waitUntilHealthy()
    for (const [position, snapshot] of ['first', 'second', 'third'].entries()) {
      await hosts[position]!.takeSnapshot(`${snapshot}-${hosts[position]!.name}`)
      for (let count = 0; count < 2; count += 1) await orderAndBackUp(a)
    }
    await saveAll('current')
  })

  for (const bucket of ['absent', 'down', 'up'] as const) {
    for (const [row, boot] of Object.entries(heldRows))
      await step(`The shop is on hold when ${row}, and the bucket is ${bucket}`, async () => {
        await bootAll(boot, bucket)
        await expectHold(c)
      })

    await step(`Snapshots of one moment boot on the same machines, and the bucket is ${bucket}`, async () => {
      await bootAll({ disks: old }, bucket)
      if (bucket === 'absent') return await expectSale(c)
      if (bucket === 'down') await waitForStatus(c, /backup to the bucket is failing/)
      await onAll((host) => setBucketReachable(host, true))
      await expectHold(c)
    })

    for (const [row, boot] of Object.entries(sellingRows))
      await step(`The shop sells when ${row}, and the bucket is ${bucket}`, async () => {
        await bootAll(boot, bucket)
        if (bucket !== 'up') return await expectSale(a)
        // These orders reach the bucket, so the next row must go on from these disks.
        await onAll(waitForHttps)
        await orderAndBackUp(a)
        await saveAll('current')
      })

    await step(`One host stops after a snapshot, the others sell, and the bucket is ${bucket}`, async () => {
      await bootAll({ disks: ['old', 'current', 'current'] }, bucket)
      await expectSale(b)
      assert.doesNotMatch(await a.run('souk status 2>&1 || true'), /healthy/)
    })
  }

  await step('The host with the snapshot joins again', async () => {
    await a.run('sudo systemctl stop souk && sudo mv /var/lib/souk /var/lib/souk.snapshot')
    await until('it can be replaced', () => b.run('sudo souk replace a --yes').then(Boolean, () => false))
    await joinOthers(await b.run('sudo souk token create'), [a])
    await waitUntilHealthy()
    await onAll(waitForHttps)
    assert.deepEqual(await listLostPurchases(), [])
  })
}

/** Goes through the rows for one host. The shop must run on c alone, and does so again afterward. */
export async function testOneHost(): Promise<void> {
  await step('The only host is on hold after a crash and a snapshot, and is recovered', async () => {
    internet.listFirst(c)
    await waitForHttps(c)
    await c.takeSnapshot('yesterday')
    for (let count = 0; count < 3; count += 1) await orderAndBackUp(c)
    await setBucketReachable(c, false)
    const { number: lostNumber } = await placeOrderAt(c)
    await c.wipe()
    await setBucketReachable(c, true)
    const mailCount = smtp.mails.length
    await c.bootSnapshot('yesterday', { isSameMachine: true })
    await expectHold(c)
    await until('the owner has an alert', () => smtp.mails.length > mailCount)
    assert.deepEqual(
      smtp.mails.slice(mailCount).map(({ source }) => /on hold/.test(source)),
      [true],
    )
    await recover(c)
    await orderAndBackUp(c)
    assert.doesNotMatch(await c.run('sudo souk export orders --format jsonl'), new RegExp(`"${lostNumber}"`))
  })

  await step('A process that resumes from memory is on hold, and is recovered', async () => {
    // The hosts share one monotonic clock, so the watchdog would take the pause for a hung node.
    await c.run(`sudo mkdir /run/systemd/system/souk.service.d
      printf '%s\\n' [Service] WatchdogSec=0 | sudo tee /run/systemd/system/souk.service.d/no-watchdog.conf
      sudo systemctl daemon-reload; sudo systemctl restart souk; souk status --wait 1m
      sudo systemctl kill --signal=STOP souk`)
    const paused = sleep(pauseMs)
    await c.takeSnapshot('memory')
    // Host a plays the part of c after its reboot.
    await a.bootSnapshot('memory', { isSameMachine: true })
    internet.listFirst(a)
    await waitForHttps(a)
    await orderAndBackUp(a)
    await Promise.all([a.wipe(), paused])
    await c.run('sudo systemctl kill --signal=CONT souk')
    await expectHold(c)
    await c.run('sudo rm -r /run/systemd/system/souk.service.d; sudo systemctl daemon-reload')
    await recover(c)
  })

  await step('A clone is on hold beside the shop, and sells as a copy', async () => {
    await orderAndBackUp(c)
    await c.takeSnapshot('clone')
    await a.bootSnapshot('clone', { isSameMachine: false })
    await expectHold(a)
    await orderAndBackUp(c)
    const offer = await a.run(
      'sudo systemctl stop souk; sudo -u souk souk recover --data /var/lib/souk --copy || true',
    )
    await follow(a, 'This host is a clone for tests', { CONFIRMATION: /--confirm (\w+)$/.exec(offer)![1] })
    await expectSale(a)
    await a.wipe()
    await c.run('sudo souk restart --yes')
    await orderAndBackUp(c)
    const orders = await c.run('sudo souk export orders --format jsonl | wc -l')
    assert.match(await c.run('sudo souk backup verify'), new RegExp(`orders: ${orders},`))
  })

  await step(
    'A snapshot replaces a host without a network, and that host stops when it returns',
    async () => {
      await c.takeSnapshot('unplugged')
      await c.setPlugged(false)
      await a.bootSnapshot('unplugged', { isSameMachine: false })
      await expectHold(a)
      await recover(a)
      for (let count = 0; count < 3; count += 1) await orderAndBackUp(a)
      await c.setPlugged(true)
      await waitForStatus(c, /was replaced/)
      await c.wipe()
      await orderAndBackUp(a)
      const orders = await a.run('sudo souk export orders --format jsonl | wc -l')
      assert.match(await a.run('sudo souk backup verify'), new RegExp(`orders: ${orders},`))
    },
  )

  await step('A shop that has moved after a clean stop keeps its numbers', async () => {
    const readCount = async (host: Host) => Number((await placeOrderAt(host)).number!.slice('S-'.length))
    const count = await readCount(a)
    await a.run('sudo systemctl stop souk')
    await a.takeSnapshot('moved')
    await a.wipe()
    await c.bootSnapshot('moved', { isSameMachine: false })
    await waitForStatus(c, /last used on another machine/)
    const offer = await follow(c, 'This host should be the shop')
    await follow(c, 'You have moved the shop', { CONFIRMATION: /--confirm (\w+-moved)/.exec(offer)![1] })
    assert.equal(await readCount(c), count + 1)
    assert.deepEqual(await listLostPurchases(c), [])
  })
}
