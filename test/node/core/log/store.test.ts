/** Tests `LogStore` and `LocalDatabase`, both on disk and in memory. */

import { describe, expect, test } from 'vitest'
import type { LogEntry } from '#node/core/raft/types.ts'
import type { RevokedToken } from '#node/shop/accounts/account.ts'
import type { CartRow } from '#node/shop/carts/carts-table.ts'
import type { OutboxRow } from '#node/shop/orders/placing/outbox-table.ts'
import {
  clusterId,
  intent,
  orderId,
  otherClusterId,
  setCluster,
  user,
  storageBackends,
  type OpenedStores,
  type LocalDatabase,
} from '#test/fixtures/stores.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { SoukError, InvariantError } from '#util/errors.ts'
import { createAccountId, createGuestId, type IncarnationId, type MemberId, type UserId } from '#util/ids.ts'

function entry(index: number, term: number, data = `{"n":${index}}`): LogEntry {
  return { index, term, kind: 'command', data }
}

const noWrite = { hardState: null, truncateFrom: null, append: [] }
const config = { voters: ['m1' as MemberId], learners: ['m2' as MemberId] }

describe.each(storageBackends)('LogStore in %s', (_kind, createBackend) => {
  test('persists the node’s identity, and counts the node’s starts', () => {
    const backend = createBackend()
    const first = backend.open()
    const identity = first.log.identity()
    expect(identity).toMatchObject({ clusterId: null })
    expect(first.log.incarnation().starts).toBe(1)
    setCluster(first)
    const second = backend.reopen(first)
    expect(second.log.identity()).toEqual({ ...identity, clusterId })
    expect(second.log.incarnation().starts).toBe(2)
    expect(second.shop.clusterId()).toBe(clusterId)
    expect(second.local.clusterId()).toBe(clusterId)
    expect(() => second.log.setClusterId(otherClusterId)).toThrow(InvariantError)
    second.close()
  })

  test('counts the rows written, and a read does not change that count', () => {
    const { log } = createBackend().open()
    const before = log.writtenRows()
    expect(log.hardState()).toBeDefined()
    expect(log.writtenRows()).toBe(before)
    log.persist({ hardState: { term: 1, vote: null }, truncateFrom: null, append: [] })
    expect(log.writtenRows()).toBeGreaterThan(before)
  })

  test('persists the term and vote, new entries and a truncation together', () => {
    const backend = createBackend()
    const stores = backend.open()
    expect(stores.log.hardState()).toEqual({ term: 0, vote: null })
    stores.log.persist({ ...noWrite, hardState: { term: 3, vote: 'm1' as MemberId } })
    stores.log.persist({ ...noWrite, append: [entry(1, 1), entry(2, 1), entry(3, 2)] })
    stores.log.persist({ ...noWrite, truncateFrom: 2, append: [entry(2, 3), entry(3, 3, 'é'), entry(4, 3)] })
    for (const log of [stores.log, backend.reopen(stores).log]) {
      expect(log.hardState()).toEqual({ term: 3, vote: 'm1' })
      expect(log.lastIndex()).toBe(4)
      expect([0, 1, 2, 4, 5].map((index) => log.termAt(index))).toEqual([0, 1, 3, 3, undefined])
      expect(log.entries(1, 9, 1_000_000)).toEqual([entry(1, 1), entry(2, 3), entry(3, 3, 'é'), entry(4, 3)])
    }
  })

  test('limits entries by size, but returns at least one', () => {
    const stores = createBackend().open()
    stores.log.persist({ ...noWrite, append: [1, 2, 3, 4].map((index) => entry(index, 1, 'x'.repeat(100))) })
    expect(stores.log.entries(2, 4, 250).map((one) => one.index)).toEqual([2, 3])
    expect(stores.log.entries(2, 4, 1).map((one) => one.index)).toEqual([2])
    expect(stores.log.entries(5, 4, 1)).toEqual([])
    stores.close()
  })

  test('reads evicted entries from the disk, also after a truncation below the cached ones', () => {
    const { log } = createBackend().open()
    const append = [1, 2, 3, 4].map((index) => entry(index, 1))
    log.persist({ ...noWrite, append })
    log.evictBefore(4)
    expect(log.entries(1, 4, 1_000)).toEqual(append)
    log.persist({ ...noWrite, truncateFrom: 2, append: [entry(2, 2)] })
    expect(log.entries(1, 4, 1_000)).toEqual([entry(1, 1), entry(2, 2)])
  })

  test('rejects gaps, duplicate entries and a decreasing term', () => {
    const stores = createBackend().open()
    stores.log.persist({ ...noWrite, hardState: { term: 2, vote: null }, append: [entry(1, 2)] })
    for (const append of [[entry(3, 2)], [entry(1, 2)], [entry(2, 2), entry(2, 2)]])
      expect(() => stores.log.persist({ ...noWrite, append })).toThrow(InvariantError)
    expect(() => stores.log.persist({ ...noWrite, hardState: { term: 1, vote: null } })).toThrow(
      InvariantError,
    )
    expect(stores.log.lastIndex()).toBe(1)
    stores.close()
  })

  test('compacts the log, and resets it after a snapshot is installed', () => {
    const backend = createBackend()
    let stores = backend.open()
    stores.log.persist({ ...noWrite, append: [entry(1, 1), entry(2, 1), entry(3, 2), entry(4, 2)] })
    stores.log.compact(2, 1, config)
    for (let life = 1; life <= 2; life += 1) {
      const { log } = stores
      expect(log.snapshotIndex()).toBe(2)
      expect(log.snapshotTerm()).toBe(1)
      expect(log.lastIndex()).toBe(4)
      expect(log.snapshotConfig()).toEqual(config)
      expect([1, 2, 3].map((index) => log.termAt(index))).toEqual([undefined, 1, 2])
      expect(log.entries(1, 4, 1_000).map((one) => one.index)).toEqual([3, 4])
      if (life === 1) stores = backend.reopen(stores)
    }
    stores.log.compact(1, 1, config)
    expect(stores.log.snapshotIndex()).toBe(2)
    expect(() => stores.log.persist({ ...noWrite, truncateFrom: 2 })).toThrow(InvariantError)
    stores.log.resetTo(9, 4, config)
    stores = backend.reopen(stores)
    expect(stores.log.snapshotIndex()).toBe(9)
    expect(stores.log.lastIndex()).toBe(9)
    expect(stores.log.termAt(9)).toBe(4)
    // The snapshot is this node's first evidence of term 4, so it has not voted in it.
    expect(stores.log.hardState()).toEqual({ term: 4, vote: null })
    stores.log.persist({ ...noWrite, append: [entry(10, 4)] })
    expect(stores.log.entries(1, 10, 1_000)).toEqual([entry(10, 4)])
    stores.close()
  })

  test('a reset that hits a full disk leaves the log unchanged', () => {
    const { log, connections } = createBackend().open()
    log.persist({ ...noWrite, append: [entry(1, 1), entry(2, 1)] })
    const run = connections.log.run.bind(connections.log)
    let updates = 0
    connections.log.run = (sql, ...values) => {
      // The first update has the snapshot point, and the second the term.
      if (sql.includes('INTO node')) updates += 1
      if (updates === 2) throw new SoukError('disk-full', 'no space')
      return run(sql, ...values)
    }
    expect(() => log.resetTo(9, 2, config)).toThrow('no space')
    expect(log.snapshotIndex()).toBe(0)
    expect(log.lastIndex()).toBe(2)
    expect(log.hardState().term).toBe(0)
  })

  test('serves entries that are no longer in memory', () => {
    const stores = createBackend().open()
    const data = 'x'.repeat(1024 * 1024)
    for (let index = 1; index <= 20; index += 1)
      stores.log.persist({ ...noWrite, append: [entry(index, index, data)] })
    expect(stores.log.termAt(1)).toBe(1)
    expect(stores.log.entries(1, 20, 3 * 1024 * 1024).map((one) => one.index)).toEqual([1, 2, 3])
    expect(stores.log.sizeBytes()).toBeGreaterThan(20 * 1024 * 1024)
    stores.log.persist({ ...noWrite, truncateFrom: 2, append: [entry(2, 30)] })
    expect(stores.log.entries(1, 20, 1e9).map((one) => one.term)).toEqual([1, 30])
    stores.close()
  })

  test('remembers its own and its peers’ process runs across a restart, each with its write counter (age)', () => {
    const backend = createBackend()
    const stores = backend.open()
    const peer = 'peer1' as MemberId
    const first = stores.log.incarnation()
    expect(stores.log.peerIncarnation(peer)).toBeNull()
    const known = { ...first, age: 3, lastTerm: 4, lastIndex: 7 }
    stores.log.saveIncarnations(false, new Map([[peer, { ...known, age: 2 }]]))
    stores.log.saveIncarnations(true, new Map([[peer, known]]))
    expect(stores.log.incarnation()).toEqual({ ...first, age: 1 })
    const later = backend.reopen(stores)
    expect(later.log.peerIncarnation(peer)).toEqual(known)
    expect(later.log.incarnation()).toEqual({ starts: 2, id: expect.not.stringMatching(first.id), age: 0 })
    const livedAges = [0, 1, 2].filter((age) => later.log.hasIncarnation({ id: first.id, age }))
    expect(livedAges).toEqual([0, 1])
    expect(later.log.hasIncarnation({ id: 'f'.repeat(32) as IncarnationId, age: 0 })).toBe(false)
    later.close()
  })

  test('permanently records why the data directory is an outdated copy', () => {
    const backend = createBackend()
    const stores = backend.open()
    stores.log.markStale('another one goes on')
    expect(() => backend.reopen(stores)).toThrow('another one goes on')
  })
})

function cartRow(of: UserId, more: Partial<CartRow> = {}): CartRow {
  const row: CartRow = {
    user: of,
    state: new Uint8Array([1, 2, 255]),
    hash: 'h1',
    sequence: 1,
    isUnfinished: false,
  }
  return { ...row, ...more }
}

const users = ['1', '2', '3'].map((digit) => `a${digit.repeat(32)}` as UserId)

describe.each(storageBackends)('LocalDatabase in %s', (_kind, createBackend) => {
  test('stores carts', () => {
    const backend = createBackend()
    const first = backend.open()
    for (const one of users) first.local.carts.put(cartRow(one))
    const state = new Uint8Array([9, 0, 9])
    first.local.carts.put(cartRow(user, { hash: 'h2', state }))
    const edits = [new Uint8Array([0, 255, 0]), new Uint8Array(300).fill(7)]
    for (const edit of edits)
      first.local.carts.append({ user, hash: 'h4', sequence: 7, isUnfinished: true }, edit)
    const { local } = backend.reopen(first)
    const head = { user, hash: 'h4', sequence: 7, isUnfinished: true, editsSizeBytes: 311 }
    expect(local.carts.head(user)).toEqual(head)
    expect(local.carts.content(user)).toEqual({ state, edits, hash: 'h4', isUnfinished: true })
    expect(local.carts.users(null, 2)).toEqual(users.slice(0, 2))
    expect(local.carts.users(users[1] ?? null, 2)).toEqual(users.slice(2))
    expect(local.carts.users(null, 9, 'unfinished')).toEqual([user])
    expect(local.carts.bySequence(1, 7, 9)).toEqual([{ user, hash: 'h4', sequence: 7 }])
    expect(local.carts.lastSequence()).toBe(7)
    local.carts.put(cartRow(user))
    expect(local.carts.content(user)).toMatchObject({ edits: [], hash: 'h1' })
    local.carts.delete(user)
    expect(local.carts.head(user)).toBeNull()
    expect(local.carts.count()).toBe(2)
  })

  test('keeps its counts correct after a rollback', () => {
    const { local } = createBackend().open()
    const home = 'm1' as MemberId
    const session = { assignment: { epoch: 1, home }, lastActiveAtMs: 7 }
    const counts = (): number[] => [local.carts.count(), local.assignments.count(home)]
    const write = (of: UserId): void => {
      local.carts.put(cartRow(of))
      local.assignments.put({ ...session, user: of })
    }
    expect(counts()).toEqual([0, 0])
    write(user)
    expect(counts()).toEqual([1, 1])
    const attempt = (): void =>
      local.transaction(() => {
        write(users[1] ?? user)
        expect(counts()).toEqual([2, 2])
        throw new Error('no')
      })
    expect(attempt).toThrow('no')
    expect(counts()).toEqual([1, 1])
    local.assignments.put({ ...session, user, assignment: { epoch: 2, home: 'm2' as MemberId } })
    expect(counts()).toEqual([1, 0])
    local.eraseUser(user)
    expect(counts()).toEqual([0, 0])
  })

  test('stores home assignments', () => {
    const { local } = createBackend().open()
    const row = (of: UserId, epoch: number, home: string) => ({
      user: of,
      assignment: { epoch, home: home as MemberId },
      lastActiveAtMs: 7,
    })
    local.assignments.put(row(user, 1, 'm1'))
    local.assignments.put(row(user, 2, 'm2'))
    local.assignments.put(row(users[1] ?? user, 1, 'm2'))
    expect(local.assignments.get(user)).toEqual(row(user, 2, 'm2'))
    expect(local.assignments.count('m1' as MemberId)).toBe(0)
    expect(local.assignments.count('m2' as MemberId)).toBe(2)
    expect(local.assignments.page(user, 10).map((session) => session.user)).toEqual([users[1]])
    local.assignments.delete(user)
    expect(local.assignments.get(user)).toBeNull()
  })

  test('counts carts and assignments per home server exactly, across writes, rollbacks and erasure', () => {
    const backend = createBackend()
    const stores = backend.open()
    const homes = ['m1', 'm2', 'm3'] as MemberId[]
    const random = seededRandom(7)
    const all = Array.from({ length: 12 }, (_, number) => createAccountId(new Uint8Array(16).fill(number)))
    const write = (local: LocalDatabase): void => {
      const one = random.pick(all)
      const assignment = { epoch: 1, home: random.pick(homes) }
      const dice = random.below(6)
      if (dice < 2) local.assignments.put({ user: one, assignment, lastActiveAtMs: 7 })
      else if (dice === 2) local.assignments.delete(one)
      else if (dice === 3) local.carts.put(cartRow(one))
      else if (dice === 4) local.carts.delete(one)
      else local.eraseUser(one)
    }
    const counted = ({ local }: OpenedStores): number[] => [
      local.carts.count(),
      ...homes.map((home) => local.assignments.count(home)),
    ]
    const there = ({ local }: OpenedStores): number[] => {
      const sessions = local.assignments.page(null, all.length)
      const at = (home: MemberId): number =>
        sessions.filter(({ assignment }) => assignment.home === home).length
      return [local.carts.users(null, all.length).length, ...homes.map(at)]
    }
    const several = (isUndone: boolean): void => {
      for (let number = 0; number < 3; number += 1) write(stores.local)
      if (isUndone) throw new Error('undone')
    }
    for (let step = 0; step < 100; step += 1) {
      for (let number = 0; number < 3; number += 1) stores.local.transaction(() => several(false))
      expect(() => stores.local.transaction(() => several(true))).toThrow('undone')
      expect(counted(stores)).toEqual(there(stores))
    }
    const reopened = backend.reopen(stores)
    expect(counted(reopened)).toEqual(there(reopened))
  })

  test('persists pending orders, revoked tokens and the log index of the last processed sale across a restart', () => {
    const backend = createBackend()
    const first = backend.open()
    const row: OutboxRow = { order: orderId(1), user, intent: intent(), createdAtMs: 2 }
    first.local.outbox.put(row)
    first.local.outbox.put({ ...row, order: orderId(2), createdAtMs: 1 })
    const [t1, t2, t3] = [10, 20, 30].map((expiresAtMs) => ({ id: `t${expiresAtMs}`, expiresAtMs })) as [
      RevokedToken,
      RevokedToken,
      RevokedToken,
    ]
    first.local.revocations.revoke([t3, t1, t2], { isInLog: false })
    first.local.revocations.revoke([t1], { isInLog: true })
    first.local.revocations.revoke([t1], { isInLog: false })
    first.local.sales.setWatermark(12)
    const { local } = backend.reopen(first)
    expect(local.outbox.all().map((one) => one.order)).toEqual([orderId(2), orderId(1)])
    expect(local.outbox.get(orderId(1))).toEqual(row)
    local.outbox.delete(orderId(1))
    expect(local.outbox.get(orderId(1))).toBeNull()
    expect(local.revocations.listUncommitted('', 5)).toEqual([t2, t3])
    expect(local.revocations.listUncommitted('', 1)).toEqual([t2])
    expect(local.revocations.listUncommitted(t2.id, 5)).toEqual([t3])
    expect(local.revocations.dropRevokedBefore(25, 1)).toBe(1)
    expect(local.revocations.dropRevokedBefore(25, 9)).toBe(1)
    expect([t1, t2, t3].filter(({ id }) => local.revocations.has({ id, user, since: 0 }))).toEqual([t3])
    expect(local.sales.watermark()).toBe(12)
  })

  test('finds the guests that were created before a given day, whether they have a cart or only a home server assignment', () => {
    const backend = createBackend()
    const stores = backend.open()
    const guests = [3, 1, 2].map((day) => createGuestId((20_000 + day) * 86_400_000, new Uint8Array(12)))
    const [newest, oldest, middle] = guests as [UserId, UserId, UserId]
    const assignment = { epoch: 1, home: 'm1' as MemberId }
    const before = stores.local.writtenRows()
    for (const one of [newest, oldest]) stores.local.carts.put(cartRow(one))
    for (const one of [oldest, middle, user])
      stores.local.assignments.put({ user: one, assignment, lastActiveAtMs: 7 })
    stores.local.revocations.setWatermark(9)
    stores.local.reserve(10_000)
    expect(stores.local.writtenRows()).toBeGreaterThan(before)
    const { local } = backend.reopen(stores)
    expect(local.carts.guestsBefore(20_003, 9)).toEqual([oldest, middle])
    expect(local.carts.guestsBefore(20_004, 1)).toEqual([oldest])
    expect(local.revocations.watermark()).toBe(9)
  })

  test('rolls a failed transaction back, cached values included', () => {
    const { local } = createBackend().open()
    local.sales.setWatermark(1)
    const failing = (): void =>
      local.transaction(() => {
        local.carts.put(cartRow(user))
        local.sales.setWatermark(2)
        throw new SoukError('conflict', 'no')
      })
    expect(failing).toThrow('no')
    expect(local.carts.head(user)).toBeNull()
    expect(local.sales.watermark()).toBe(1)
    local.transaction(() => {
      local.carts.put(cartRow(user))
      expect(() => local.transaction(() => failing())).toThrow('no')
    })
    expect(local.carts.head(user)?.hash).toBe('h1')
    expect(local.sales.watermark()).toBe(1)
  })
})
