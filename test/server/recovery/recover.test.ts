/** `souk recover`: one survivor becomes a single-node cluster. */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { prepareStores } from '#node/core/cluster/joining/crash-recovery.ts'
import { skipAhead } from '#node/core/cluster/timelines/timeline.ts'
import { openStores } from '#node/core/state/databases.ts'
import { openForRecovery } from '#node/core/state/recovery.ts'
import { skipOrderNumbers } from '#node/ops/backup/fork.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { application } from '#server/modules.ts'
import { runRecovery } from '#server/recovery/recover.ts'
import type { RecoveryStores } from '#server/recovery/survivor.ts'
import { memoryReplayPorts } from '#test/fixtures/buckets.ts'
import { appendCommands, applyLog } from '#test/fixtures/log-entries.ts'
import {
  clusterId,
  intent,
  intentLine,
  memberJoin,
  options,
  orderId,
  otherUser,
  replace,
  setCluster,
  tag,
  temporaryDirectory,
  user,
  type CommandBody,
  type OpenedStores,
} from '#test/fixtures/stores.ts'
import type { Logger, Random } from '#util/clock.ts'
import { StorageError, isSoukError } from '#util/errors.ts'
import type { ClusterId, MemberId } from '#util/ids.ts'

const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }
const random = { bytes: (size: number) => new Uint8Array(size).fill(7) } as unknown as Random
const { createFile } = memoryReplayPorts
const ports = {
  createFile,
  random,
  logger,
  compare: null,
  machineId: null,
  images: { has: () => true, store: () => undefined },
}
const recovered = '07'.repeat(16) as ClusterId
const confirmation = clusterId.slice(0, 8)

/** The old cluster's commands. The survivor did not learn that the last order was committed. */
const bodies = (self: MemberId): CommandBody[] => [
  { kind: 'cluster.create', currency: 'USD', currencyDigits: 2, member: memberJoin('n1', self) },
  { kind: 'member.declare', member: memberJoin('n2') },
  { kind: 'member.declare', member: memberJoin('n3') },
  { kind: 'catalog.write', changes: [replace('lamp')], by: 'test' },
  { kind: 'order.place', intent: intent({ id: orderId(1), lines: [line()] }) },
  {
    kind: 'order.place',
    intent: intent({ id: orderId(2), tags: [tag('w.2')], dots: ['w.2'], lines: [line()] }),
  },
]
const line = () => intentLine('lamp-sku', 1, 1_000)

type Shape = { applied?: number; feed?: 'log' | 'broadcast'; heardIndex?: number }

/** Creates the directory of one of three voters, as left by a crash. */
function survivorDirectory({ applied = 5, feed = 'log', heardIndex = 4 }: Shape = {}): string {
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  setCluster(stores)
  const { log, shop, local } = stores
  const self = log.identity().memberId
  log.resetTo(0, 0, { voters: [self], learners: [] })
  appendCommands(stores, bodies(self), 3)
  log.persist({ hardState: { term: 4, vote: 'idn2' as MemberId }, truncateFrom: null, append: [] })
  log.saveIncarnations(
    false,
    new Map([['idn2' as MemberId, { ...log.incarnation(), lastTerm: 3, lastIndex: 6 }]]),
  )
  shop.setReplicationMode('log')
  applyLog(stores, applied)
  shop.setReplicationMode(feed)
  fillLocal(local)
  local.sales.setWatermark(heardIndex)
  stores.close()
  return directory
}

function fillLocal(local: OpenedStores['local']): void {
  const row = {
    state: new Uint8Array([1]),
    hash: 'h',
    sequence: 1,
    isUnfinished: false,
  }
  local.carts.put({ ...row, user })
  local.carts.put({ ...row, user: otherUser })
  local.carts.setCursors({ sequence: 1, placement: 1, serverSetSize: 3, members: {} })
  const assignment = { epoch: 4, home: 'idn2' as MemberId }
  local.assignments.put({ user, assignment, lastActiveAtMs: 1 })
  local.outbox.put({ order: orderId(3), user, intent: intent({ id: orderId(3) }), createdAtMs: 1 })
  local.revocations.revoke([{ id: 'token', expiresAtMs: 5_000 }], { isInLog: false })
}

async function attempt(
  directory: string,
  confirm: string | null,
  wrap = (stores: RecoveryStores) => stores,
): Promise<string> {
  const stores = openForRecovery(application, directory)
  try {
    return await runRecovery(wrap(stores), { confirm, copy: false }, ports)
  } catch (error) {
    if (error instanceof StorageError || isSoukError(error)) return `refused: ${error.message}`
    throw error
  } finally {
    stores.close()
  }
}

function catchMessage(work: () => unknown): string {
  try {
    work()
  } catch (error) {
    if (error instanceof StorageError) return error.message
    throw error
  }
  throw new Error('it was not refused')
}

function readClusterId(directory: string): ClusterId | null {
  const stores = openStores(directory, options())
  const id = stores.log.identity().clusterId
  stores.close()
  return id
}

/** Reads everything that the tests check in a recovered directory. */
function readState(directory: string) {
  const stores = openStores(directory, options())
  prepareStores(stores)
  const { log, shop, local } = stores
  const self = log.identity().memberId
  const state = {
    clusters: [log.identity().clusterId, shop.clusterId(), local.clusterId()],
    members: shop.members.all().map(({ node, eligible }) => `${node} ${eligible}`),
    begins: {
      index: log.snapshotIndex(),
      last: log.lastIndex(),
      term: log.snapshotTerm(),
      hard: log.hardState(),
    },
    config: log.snapshotConfig().voters.map((voter) => voter === self),
    applied: [
      shop.applied().index === log.snapshotIndex(),
      shop.applied().config.voters.length,
      shop.replicationMode(),
    ],
    orders: [1, 2, 3].map((number) => shop.orders.get(orderId(number))?.number ?? null),
    catalog: shop.versions.current().version,
    homes: local.assignments
      .page(null, 10)
      .map(({ assignment }) => [assignment.epoch, assignment.home === self]),
    carts: [local.carts.count(), local.carts.cursors()],
    succeeds: [shop.timelines.current()?.replaces, shop.timelines.formerMembers().length],
    kept: [
      local.outbox.all().length,
      local.revocations.has({ id: 'token', user, since: 0 }),
      log.peerIncarnation('idn2' as MemberId),
    ],
  }
  stores.close()
  return state
}

const firstIndex = skipAhead(6, recovered)
const newNumber = `S-${skipOrderNumbers(1, recovered) + 1}`
const whole = {
  clusters: [recovered, recovered, recovered],
  members: ['n1 true'],
  begins: { index: firstIndex, last: firstIndex, term: 5, hard: { term: 5, vote: null } },
  config: [true],
  applied: [true, 1, 'log'],
  orders: ['S-000001', newNumber, null],
  catalog: skipAhead(1, recovered),
  homes: [[5, true]],
  carts: [2, null],
  succeeds: [{ [clusterId]: 5 }, 3],
  kept: [1, true, null],
}

describe('souk recover on a surviving voter', () => {
  test.each([null, 'yes', recovered.slice(0, 8)])(
    'changes nothing without the right confirmation (%s), and reports what may be lost',
    async (confirm) => {
      const directory = survivorDirectory()
      const said = await attempt(directory, confirm)
      expect(said).toContain('nothing was changed')
      expect(said).toContain(`repeat with --confirm ${confirmation}`)
      expect(said).toContain('entries 6 to 6 are not known to be committed')
      expect(said).toContain(
        'may be missing: catalog changes, orders and accounts that the others accepted after entry 6',
      )
      expect(said).toContain('members that are removed for good: n2, n3')
      const stores = openStores(directory, options())
      expect(stores.log.identity().clusterId).toBe(clusterId)
      expect([stores.shop.applied().index, stores.log.lastIndex(), stores.shop.members.all().length]).toEqual(
        [5, 6, 3],
      )
      stores.close()
    },
  )

  test('turns it into a single-node cluster with all its data', async () => {
    const directory = survivorDirectory()
    expect(await attempt(directory, confirmation)).toContain(`recovered as cluster ${recovered}`)
    expect(readState(directory)).toEqual(whole)
    expect(readdirSync(directory)).not.toContain('recovering')
    expect(readClusterId(directory)).toBe(recovered)
  })

  test('keeps a product change whose If-Match refers to the version of another entry that is not applied yet', async () => {
    const directory = survivorDirectory()
    const before = openStores(directory, options())
    const edits = [1, 2].map((ifMatch) => {
      const changes = [{ ...replace('lamp', { title: `Lamp ${ifMatch + 1}` }), ifMatch }]
      return { kind: 'catalog.write', changes, by: 'test' }
    })
    appendCommands(before, edits, 3)
    before.close()
    await attempt(directory, confirmation)
    const after = openStores(directory, options())
    expect(after.shop.products.text(replace('lamp').handle)).toContain('Lamp 3')
    after.close()
  })

  test('gives new numbers to the orders, invoices and events of log entries that may be uncommitted', async () => {
    const directory = survivorDirectory()
    const before = openStores(directory, options())
    const forkEvent = before.shop.events.newest()
    const seller = { name: 'Shop', address: 'Street 1', taxId: 'DE1', note: '' }
    const statement = { name: 'Ada', email: 'ada@example.org', order: 'my last one' }
    const more: CommandBody[] = [
      // A withdrawal stores a copy of its order's number, which its module has to change too.
      {
        kind: 'withdrawal.receive',
        id: orderId(9),
        statement,
        emailKey: statement.email,
        order: orderId(2),
        account: null,
        periodDays: 14,
      },
      { kind: 'checkout.configure', settings: { ...initialCheckoutSettings, country: 'DE', seller } },
      { kind: 'order.transition', order: orderId(2), to: 'paid', by: 'shop', reference: 'payment' },
    ]
    expect(appendCommands(before, more, 3).at(-1)!.data).toContain('INV-000001')
    before.close()
    expect(await attempt(directory, confirmation)).toContain(`Order S-000002 is now ${newNumber}.`)

    const after = openStores(directory, options())
    const { shop, connections } = after
    const { number } = shop.invoices.listHeads(orderId(2))[0]!
    expect(number).toMatch(/^INV-0707\d+-000001$/)
    expect(shop.invoices.get(number)).toMatchObject({ number, orderNumber: newNumber, total: 1_000 })
    const [restored, ...later] = shop.events.after(forkEvent, 100)
    expect(restored?.type).toBe('shop.restored')
    expect(later.map(({ subject }) => subject)).toContain(number)
    const tables = Object.keys(application.layout.tables)
    const rows = JSON.stringify(tables.map((table) => connections.shop.all(`SELECT * FROM ${table}`)))
    expect(rows).not.toMatch(/S-000002|INV-000001/)
    after.close()
  })

  test('starts the new log beyond every index that the voter has seen, and reports what is certainly missing', async () => {
    const directory = survivorDirectory({ heardIndex: 40 })
    const said = await attempt(directory, confirmation)
    expect(said).toContain('certainly missing: order outcomes or account changes between entry 6 and 40')
    const index = skipAhead(40, recovered)
    expect(readState(directory).begins).toMatchObject({ index, last: index })
  })
})

const steps = ['begin', 'rebindShop', 'rebindLocal', 'rebindLog', 'finish'] as const

/** Simulates a crash just before or after a step. */
function crashAt(step: string, when: 'before' | 'after') {
  return (stores: RecoveryStores): RecoveryStores =>
    new Proxy(stores, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name, target)
        if (name !== step || typeof value !== 'function') return value
        return (...values: unknown[]) => {
          if (when === 'after') (value as (...values: unknown[]) => unknown)(...values)
          throw new StorageError('test', `killed ${when} ${step}`)
        }
      },
    })
}

describe('an interrupted recovery', () => {
  const moments = steps.flatMap((step) => (['before', 'after'] as const).map((when) => [when, step] as const))
  test.each(moments.slice(1, -1))(
    'that crashed %s %s keeps the node from starting, and resumes when it is repeated',
    async (when, step) => {
      const directory = survivorDirectory()
      expect(await attempt(directory, confirmation, crashAt(step, when))).toContain('killed')
      const refusal = catchMessage(() => openStores(directory, options()))
      expect(refusal).toContain('a recovery of this directory is unfinished')
      // The resumed recovery must keep the cluster id of the first attempt.
      const bytes = (size: number): Uint8Array => new Uint8Array(size).fill(9)
      const stores = openForRecovery(application, directory)
      const said = await runRecovery(
        stores,
        { confirm: confirmation, copy: false },
        { ...ports, random: { bytes } as unknown as Random },
      )
      stores.close()
      expect(said).toContain(recovered)
      expect(said.match(/^Order .*/gm)).toEqual([`Order S-000002 is now ${newNumber}.`])
      expect(readState(directory)).toEqual(whole)
    },
  )

  test('keeps the node from starting even if it crashed before its first step, and is complete if it crashed after its last', async () => {
    const directory = survivorDirectory()
    expect(await attempt(directory, confirmation, crashAt('begin', 'before'))).toContain('killed')
    // The entries of a bucket would have been added by now, so the node must not start without the rest.
    expect(catchMessage(() => openStores(directory, options()))).toContain('directory is unfinished')
    expect(await attempt(directory, confirmation, crashAt('finish', 'after'))).toContain('killed')
    expect(readState(directory)).toEqual(whole)
  })
})

describe('souk recover on a surviving non-voter', () => {
  test('needs a confirmation that acknowledges the loss of orders', async () => {
    const directory = survivorDirectory({ feed: 'broadcast', applied: 4 })
    const said = await attempt(directory, confirmation)
    expect(said).toContain('THIS NODE WAS NOT A VOTER')
    expect(said).toContain('other variants may sell without a limit, and stores have no units')
    expect(said).toContain(`repeat with --confirm ${confirmation}-without-orders`)
    expect(
      await attempt(directory, `${confirmation}-without-orders`, crashAt('rebindShop', 'after')),
    ).toContain('killed')
    expect(await attempt(directory, `${confirmation}-without-orders`)).toContain('recovered')
    const state = readState(directory)
    expect(state.orders).toEqual([null, null, null])
    expect(state.catalog).toEqual(whole.catalog)
    expect(state.applied).toEqual([true, 1, 'log'])
  })
})

describe('recovery is rejected for', () => {
  test('a missing directory, which is not created', () => {
    const directory = join(temporaryDirectory(), 'nothing')
    expect(catchMessage(() => openForRecovery(application, directory))).toContain('there is no node')
    expect(existsSync(directory)).toBe(false)
  })

  test('a directory in which a node is running', () => {
    const directory = survivorDirectory()
    const stores = openStores(directory, options())
    expect(catchMessage(() => openForRecovery(application, directory))).toContain('another node is running')
    stores.close()
  })

  test('a node that never was in a cluster, or was removed from it', async () => {
    const directory = join(temporaryDirectory(), 'n1')
    openStores(directory, options()).close()
    expect(await attempt(directory, confirmation)).toContain('nothing to recover')
    const other = survivorDirectory()
    const stores = openStores(other, options())
    stores.shop.transaction((tables) => tables.members.remove(stores.log.identity().memberId))
    stores.close()
    expect(await attempt(other, confirmation)).toContain('was removed')
  })

  test('a voter whose shop.db lacks entries that the log has already compacted', async () => {
    const directory = survivorDirectory({ applied: 4 })
    const stores = openStores(directory, options())
    stores.log.compact(5, 3, { voters: ['x' as MemberId], learners: [] })
    stores.close()
    expect(await attempt(directory, confirmation)).toContain('recover another survivor')
  })

  test('a log with an entry that this release does not know', async () => {
    const directory = survivorDirectory()
    const stores = openStores(directory, options())
    const data = JSON.stringify({ v: 9, id: 'c9', atMs: 1, body: { kind: 'of the future' } })
    stores.log.persist({
      hardState: null,
      truncateFrom: null,
      append: [{ index: 7, term: 4, kind: 'command', data }],
    })
    stores.close()
    expect(await attempt(directory, confirmation)).toContain('run a newer release')
  })
})
