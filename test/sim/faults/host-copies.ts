/**
 * Restarts, moves, snapshots, clones and takeovers, in any order: the rows of the table in
 * docs/operating/snapshots.md. After each story, the shop and its backup must have every confirmed order, and
 * no number may be given twice (P28, P29). The stories need several clusters, so they have a run of their
 * own.
 */

import { fenceShop } from '#node/ops/backup/history/takeover.ts'
import { isCopied, restoreInMemory } from '#test/fixtures/buckets.ts'
import { allowReplacement } from '#test/fixtures/simulated-cluster.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'
import { CopiedShop, copyDisk, isOnHold, owner, type Disk } from './copied-shop.ts'

/** Two checks of the bucket by each side. */
const noticeMs = 25_000
const bootMs = 20_000
const storiesPerRun = 3

/** All hosts restart, cleanly or not, and the bucket may be down. That must cause no hold. */
async function restart(shop: CopiedShop): Promise<void> {
  const { live, random } = shop
  if (random.chance(0.5)) shop.offline.add(live)
  await shop.sell()
  if (random.chance(0.5)) for (const host of live.hosts) await live.run(host.stop())
  shop.crashAndStart(live.hosts)
  await shop.sell()
  shop.offline.delete(live)
}

/** Somebody with the bucket's key plants a later change, with a signature that the secret has not made. */
async function plantChange(shop: CopiedShop): Promise<void> {
  const { bucket, live } = shop
  const { index } = live.primary!.stores.shop.lastChange()
  const cluster = live.primary!.stores.shop.clusterId()!
  await shop.sell()
  await shop.waitForCopy()
  const keys = [...bucket.objects.keys()].filter((key) => new RegExp(`/${cluster}/(log|full)/`).test(key))
  const planted = keys.map((key) =>
    key.replace(/(?<=\/log\/\d+-)\d+|(?<=\/full\/(\d+-){4})\d+/, `${index + 99}`),
  )
  for (const key of planted) await bucket.put(key, Buffer.from('planted'))
  shop.crashAndStart(live.hosts)
  await shop.sell()
  for (const key of planted) await bucket.delete(key)
  shop.crashAndStart(live.hosts)
}

/**
 * One disk of three moves to another machine, perhaps while a second host is down. That must cause no hold.
 */
async function moveOneHost(shop: CopiedShop): Promise<void> {
  const { live, random } = shop
  const moved = random.pick(live.hosts)
  const other = live.hosts.find((host) => host !== moved)!
  moved.kill()
  if (random.chance(0.5)) other.kill()
  moved.machineId = shop.createMachineId()
  moved.start()
  await shop.sell()
  await live.bringBack(other)
  await live.poll('the moved host belongs on its machine', () => !moved.parts.hold.isMoved)
  shop.snapshots = []
}

/** All hosts stop or crash, and their disks move. The operator confirms that, and no number is skipped. */
async function moveShop(shop: CopiedShop): Promise<void> {
  const { live } = shop
  // With a second history in the bucket, `souk recover` does not offer the confirmation of a move.
  const isOffered = shop.keptOrders.length === 0
  const isCrash = shop.random.chance(0.5)
  if (isCrash) {
    // After a power failure, a node without a primary serves the catalog that it had last flushed. A
    // simulated disk never writes back by itself, so flush the product that a shopper orders during the hold.
    for (const host of live.hosts) host.stores.shop.flush()
    await shop.sell()
  }
  await live.runFor(3_000)
  const count = live.primary!.stores.shop.orders.numberCount()
  for (const host of live.hosts) await (isCrash ? host.kill({ dark: true }) : live.run(host.stop()))
  shop.boot(live, shop.takeSnapshot().disks, 'other')
  const pending = await shop.expectHold(live)
  if (!isOffered) return await shop.recover(pending)
  for (const host of live.hosts) await live.run(host.stop())
  await shop.runRecover(shop.random.pick(live.hosts), { isMove: true })
  for (const host of live.hosts) host.start()
  await shop.expectPlaced(pending)
  if (live.primary!.stores.shop.orders.numberCount() !== count + 1) throw new Error('a move skipped numbers')
  await live.poll('all hosts belong on their machines', () =>
    live.up.every(({ parts }) => !parts.hold.isMoved),
  )
  shop.snapshots = []
}

/** The hosts die just after an order that the bucket does not get, and all go back to a snapshot. */
async function bootSnapshot(shop: CopiedShop, machines: 'same' | 'other'): Promise<void> {
  const { live, random } = shop
  shop.offline.add(live)
  await shop.sell()
  shop.orders.pop()
  for (const host of live.hosts) host.kill()
  await live.runFor(bootMs)
  if (machines === 'same' || random.chance(0.5)) shop.offline.delete(live)
  shop.boot(live, random.pick(shop.snapshots).disks, machines)
  const pending = await shop.expectHold(live)
  shop.offline.delete(live)
  await shop.recover(pending)
}

/** The provider copies the three disks one after the other, while the shop sells. */
async function bootSnapshotsOfDifferentMoments(shop: CopiedShop, machines: 'same' | 'other'): Promise<void> {
  const { live, random } = shop
  const disks: Disk[] = []
  const first = random.below(3)
  for (const position of [first, first + 1, first + 2].map((number) => number % 3)) {
    disks[position] = copyDisk(live.hosts[position]!)
    await shop.sell()
    await live.runFor(10_000)
  }
  await shop.waitForCopy()
  if (random.chance(0.5)) shop.offline.add(live)
  shop.boot(live, disks, machines)
  await live.runFor(3_000)
  const pending = await shop.expectHold(live)
  shop.offline.delete(live)
  await shop.recover(pending)
}

/**
 * A snapshot opens without its bucket. The bucket responds before the first order, so the shop goes on hold.
 */
async function bootSnapshotBeforeBucket(shop: CopiedShop): Promise<void> {
  const { live } = shop
  shop.offline.add(live)
  shop.boot(live, shop.random.pick(shop.snapshots).disks, 'same')
  await live.waitFor('the shop opens without its bucket', () => live.primary !== null)
  await live.runFor(shop.random.pick([0, bootMs]))
  shop.offline.delete(live)
  await live.poll('the primary steps down', () => live.up.every(isOnHold))
  await shop.recover(await shop.expectHold(live))
}

/**
 * A snapshot sells while its bucket is down. It is then a running shop, which not even a restart may hold.
 */
async function sellFromSnapshot(shop: CopiedShop): Promise<void> {
  const { live, random } = shop
  const snapshot = random.pick(shop.snapshots)
  shop.offline.add(live)
  shop.boot(live, snapshot.disks, 'same')
  const lost = shop.orders.splice(snapshot.orderCount)
  shop.foreignOrders.push(...lost)
  shop.keptOrders.push(...lost)
  shop.snapshots = []
  // The other history has given all these numbers already.
  for (let count = 0; count <= lost.length; count += 1) await shop.sell({ mayRepeat: true })
  shop.offline.delete(live)
  await live.runFor(noticeMs)
  shop.crashAndStart(live.hosts)
}

/**
 * The hosts reboot and sell after a snapshot with memory, which has an email waiting, and then go back to
 * it.
 */
async function resumeFromMemory(shop: CopiedShop): Promise<void> {
  const frozen = shop.live
  frozen.network.mailServer.isDown = true
  await shop.sell()
  await shop.waitForCopy()
  for (const host of frozen.hosts) host.running.clock.pause()
  const { disks } = shop.takeSnapshot()
  shop.live = shop.createCluster()
  shop.boot(shop.live, disks, 'same')
  await shop.sell()
  await shop.waitForCopy()
  for (const host of shop.live.hosts) host.kill()
  await frozen.runFor(minuteMs)
  shop.live = frozen
  frozen.network.mailServer.isDown = false
  for (const host of frozen.hosts) host.running.clock.resume()
  await shop.recover(await shop.expectHold(frozen))
}

/** One host goes back to a snapshot, and meets one that was away. The third host has the newest disk. */
async function bootOneSnapshot(shop: CopiedShop, operator: 'recovers' | 'waits'): Promise<void> {
  const { live, random } = shop
  const [reverted, away, third] = live.hosts as [Host, Host, Host]
  if (random.chance(0.5)) away.kill()
  else live.isolate(away)
  await live.runFor(3_000)
  const disk = reverted.image()
  await shop.sell()
  await shop.waitForCopy()
  await live.runFor(3_000)
  reverted.kill()
  third.kill()
  live.heal()
  await live.runFor(bootMs)
  reverted.restore(disk)
  reverted.start()
  away.start()
  const pending = await shop.expectHold(live)
  if (operator === 'recovers') return await shop.recover(pending)
  // The third host returns. It ends the hold, because it has the changes, and it knows that one disk is old.
  third.start()
  await shop.expectPlaced(pending)
  await live.poll('the host with the old disk has stopped', () => !reverted.isUp)
  await live.runFor(5_000)
  await allowReplacement(live, reverted)
  reverted.wipe(live.addressesExcept(reverted))
  reverted.start()
  await live.poll('all hosts are voters', () => live.voters().length === 3)
  shop.snapshots = []
}

/** Clones boot on other machines, and nobody attends to them. The shop may be away meanwhile, and returns. */
async function bootClones(shop: CopiedShop): Promise<void> {
  const { live, random } = shop
  const { disks } = random.pick([shop.takeSnapshot(), ...shop.snapshots])
  const isAway = random.chance(0.5)
  if (isAway) for (const host of live.hosts) host.kill()
  const clone = shop.createCluster()
  if (random.chance(0.5)) shop.offline.add(clone)
  if (random.chance(0.3)) for (const host of clone.hosts) host.setClock(-dayMs)
  shop.boot(clone, disks, 'other')
  shop.foreignOrders.push(await shop.expectHold(clone))
  for (const host of live.hosts) host.start()
  await shop.sell()
  for (const host of clone.hosts) host.kill()
}

/** Clones without machine ids take test orders. The idle shop must keep running, also after a restart. */
async function bootUnknownClones(shop: CopiedShop): Promise<void> {
  const { live } = shop
  await live.runFor(3_000)
  const clone = shop.createCluster()
  shop.boot(clone, shop.takeSnapshot().disks, 'unknown')
  const { id } = (await shop.trySelling(clone))!
  shop.foreignOrders.push(id)
  shop.keptOrders.push(id)
  shop.snapshots = []
  await live.poll('the clone has written', () => isCopied(clone))
  await live.runFor(noticeMs)
  for (const host of clone.hosts) host.kill()
  shop.crashAndStart(live.hosts)
}

/**
 * Like `bootUnknownClones`, just after a power failure. Until the hosts have applied their logs again, the
 * bucket's record of their own last term looks like a clone's.
 */
async function bootClonesAfterPowerFailure(shop: CopiedShop): Promise<void> {
  const { live } = shop
  for (const host of live.hosts) host.stores.shop.flush()
  for (const dark of [false, true]) {
    await shop.sell()
    await shop.waitForCopy()
    for (const host of live.hosts) host.kill({ dark })
    for (const host of live.hosts) host.start()
  }
  await live.runFor(3_000)
  await bootUnknownClones(shop)
}

/**
 * The hosts lose their network. The operator sells from their snapshots elsewhere, and the old hosts return.
 */
async function replaceUnreachable(shop: CopiedShop): Promise<void> {
  const old = shop.live
  const { disks } = shop.random.pick([shop.takeSnapshot(), ...shop.snapshots])
  shop.offline.add(old)
  shop.live = shop.createCluster()
  shop.boot(shop.live, disks, 'other')
  await shop.recover(await shop.expectHold(shop.live))
  await shop.sell()
  shop.offline.delete(old)
  await old.poll('the replaced hosts have stopped', () => old.up.length === 0)
}

async function expectRefusal(command: Promise<unknown>): Promise<void> {
  const outcome = await command.catch((error: unknown) => error)
  if (!isSoukError(outcome) || outcome.code !== 'conflict') throw new Error('a running shop was replaced')
}

/** Runs a forced command. The old shop must have stopped by its end, and told its owner. */
async function expectStop<T>({ live }: CopiedShop, command: () => Promise<T>): Promise<T> {
  const { mails } = live.network.mailServer
  const mailCount = mails.length
  const result = await command()
  await live.poll('the replaced hosts have stopped', () => live.up.length === 0)
  if (!mails.slice(mailCount).some(({ to, subject }) => to === owner && /stopped for good/.test(subject)))
    throw new Error('the owner was not told of a takeover')
  return result
}

/** `souk restore --take-over` beside the live shop. */
async function takeOver(shop: CopiedShop, { isForced = true } = {}): Promise<void> {
  const { live } = shop
  const host = live.hosts[0]!
  const identity = { memberId: host.id, privateKey: new Uint8Array([1]) }
  const cluster = shop.random.bytes(16).toHex() as ClusterId
  const choice = { cluster: await shop.findRestoreChoice() }
  const restore = async () => {
    const ports = { identity, cluster, nowMs: wallStartMs + Math.round(live.nowMs) }
    const { stores } = await restoreInMemory(new SimBucket(shop.bucket.objects), choice, ports)
    const { timelines } = stores.shop
    const result = { image: stores.serialize(), origin: timelines.origin()!, timeline: timelines.current()! }
    stores.close(true)
    return result
  }
  // An idle shop is the hardest to notice.
  if (!isForced) await live.runFor(noticeMs)
  const first = await restore()
  const fence = () => fenceShop({ ...first, members: [] }, first.timeline, shop.createTakeoverPorts(isForced))
  if (!isForced) return await expectRefusal(fence())
  const restored = await expectStop(shop, async () => ((await fence()) ? await restore() : first))
  host.restore(restored.image)
  await shop.rejoinAround(host)
}

/** `souk recover` on a host that a firewall has cut off. */
async function recoverCutOff(shop: CopiedShop, { isForced = true } = {}): Promise<void> {
  const { live } = shop
  const host = live.hosts[0]!
  host.kill()
  await shop.sell()
  await shop.waitForCopy()
  const recover = () => shop.runRecover(host, { isForced })
  if (!isForced) return await expectRefusal(recover()).then(() => live.bringBack(host))
  await expectStop(shop, recover)
  await shop.rejoinAround(host)
}

/** What can happen to a shop, by name. Those with `three` in the name need three hosts. */
export const copyFaults = {
  'restart of all hosts': restart,
  'restart after a burglar has written to the bucket': plantChange,
  'move of one host of three': moveOneHost,
  'move of all hosts': moveShop,
  'snapshot on the same machines': (shop) => bootSnapshot(shop, 'same'),
  'snapshot on other machines': (shop) => bootSnapshot(shop, 'other'),
  'snapshots of three different moments': (shop) => bootSnapshotsOfDifferentMoments(shop, 'same'),
  'snapshots of three different moments on other machines': (shop) =>
    bootSnapshotsOfDifferentMoments(shop, 'other'),
  'snapshot whose bucket responds late': bootSnapshotBeforeBucket,
  'snapshot that sells while its bucket is down': sellFromSnapshot,
  'snapshot with memory': resumeFromMemory,
  'snapshot of one host of three, and a recovery': (shop) => bootOneSnapshot(shop, 'recovers'),
  'snapshot of one host of three, until the newest host returns': (shop) => bootOneSnapshot(shop, 'waits'),
  'clone that nobody attends to': bootClones,
  'clone without a machine id': bootUnknownClones,
  'clone without a machine id, just after a power failure': bootClonesAfterPowerFailure,
  'return of hosts that a snapshot has replaced': replaceUnreachable,
  'mistaken takeover': (shop) => takeOver(shop, { isForced: false }),
  'forced takeover': (shop) => takeOver(shop),
  'mistaken recovery of one of three': (shop) => recoverCutOff(shop, { isForced: false }),
  'forced recovery of one of three': (shop) => recoverCutOff(shop),
} satisfies Record<string, (shop: CopiedShop) => Promise<void>>

/** The name of a fault. */
export type CopyFault = keyof typeof copyFaults

/** Runs the `chosen` faults, or else random ones. Returns the violations, the trace, and the faults. */
export async function runHostCopies(
  seed: number,
  { trace = false, chosen = [] as readonly CopyFault[], nodes = 0 } = {},
) {
  const needsThree = (name: string): boolean => name.includes('three')
  const chosenNodes = chosen.length === 0 ? 0 : chosen.some(needsThree) ? 3 : 1
  const faults: CopyFault[] = []
  const result = await new CopiedShop(seed, { nodes: nodes || chosenNodes, trace }).run(async (shop) => {
    while (faults.length < (chosen.length || storiesPerRun)) {
      if (faults.length > 0) await shop.trade()
      const possible = Object.keys(copyFaults).filter(
        (one) => !needsThree(one) || shop.live.hosts.length === 3,
      )
      const name = chosen[faults.length] ?? (shop.random.pick(possible) as CopyFault)
      faults.push(name)
      shop.live.note(`FAULT ${name}`)
      await copyFaults[name](shop)
      await shop.check()
    }
  })
  return { ...result, faults }
}
