/** Snapshots: full and catalog only, all or nothing, over files and memory. */

import { describe, expect, test } from 'vitest'
import {
  splitIntoBlocks,
  compressBlocks,
  createChunkReader,
  decompressBlocks,
} from '#node/core/state/snapshots/format.ts'
import type { SnapshotSource } from '#node/core/state/snapshots/source.ts'
import { computeCatalogDigest } from '#test/fixtures/catalog-digest.ts'
import {
  TestStateMachine,
  copySnapshot,
  fileBackend,
  memberJoin,
  memoryBackend,
  merge,
  orderId,
  otherClusterId,
  remove,
  replace,
  setCluster,
  tag,
  user,
  variant,
  type StorageBackend,
  type OpenedStores,
} from '#test/fixtures/stores.ts'
import { SoukError } from '#util/errors.ts'

const pairs: [string, () => StorageBackend, () => StorageBackend][] = [
  ['file to file', fileBackend, fileBackend],
  ['memory to memory', memoryBackend, memoryBackend],
  ['file to memory', fileBackend, memoryBackend],
  ['memory to file', memoryBackend, fileBackend],
]

/** A shop with products, an account and an order that carries personal data. */
function busyShop(backend: StorageBackend): { stores: OpenedStores; applying: TestStateMachine } {
  const stores = backend.open()
  setCluster(stores)
  const applying = new TestStateMachine(stores.shop).begin()
  applying.change(replace('lamp', { category: 'lights', tags: ['new'] }), replace('chair'))
  applying.change(merge('lamp', { title: 'Lamp' }))
  const account = { id: user, email: 'secret@example.com', passwordHash: 'hash', createdAt: 'now' }
  applying.run({ kind: 'account.create', account })
  applying.place({ contact: { name: 'Secret Name' }, note: 'secret note' })
  return { stores, applying }
}

async function readAllBytes(making: Promise<SnapshotSource>): Promise<Buffer> {
  const source = await making
  const bytes = Buffer.from(await source.read(0, source.sizeBytes))
  await source.close()
  return bytes
}

// Each job on a file starts a worker thread.
describe.each(pairs.slice(0, 2))('a snapshot, %s', (_name, from, to) => {
  defineTransferTests(from, to)
  defineRuleTests(from, to)
})
describe.each(pairs.slice(2))('a snapshot, %s', (_name, from, to) => {
  defineTransferTests(from, to)
})

/** Defines the tests that show that the receiver reads what the sender writes. */
function defineTransferTests(makeFrom: () => StorageBackend, makeTo: () => StorageBackend): void {
  test('a full snapshot transfers all rows, and the receiver can apply later commands with the same results', async () => {
    const from = busyShop(makeFrom())
    const toBackend = makeTo()
    let to = toBackend.open()
    setCluster(to)
    await copySnapshot(from.stores.shop, to.shop, 'full')
    to = toBackend.reopen(to)
    expect(to.shop.applied()).toEqual(from.stores.shop.applied())
    expect(to.shop.replicationMode()).toBe('log')
    expect(to.shop.clusterId()).toEqual(from.stores.shop.clusterId())
    const next = new TestStateMachine(to.shop)
    for (const one of [from.applying, next]) {
      one.change(replace('table'), remove('chair'))
      one.place({ id: orderId(2), tags: [tag('w.2')] })
      one.place({ id: orderId(3), tags: [tag('w.1')] })
    }
    expect(to.shop.versions.current()).toEqual(from.stores.shop.versions.current())
    expect(to.shop.orders.state()).toEqual(from.stores.shop.orders.state())
    expect(to.shop.orders.get(orderId(3))?.reason).toBe('already-sold')
    expect([...to.shop.products.texts()]).toEqual([...from.stores.shop.products.texts()])
    expect(to.shop.lists.page({ q: 'lam', sort: 'relevance', limit: 5 }).total).toBe(1)
  })

  test('a catalog snapshot transfers products and members, and contains no trace of orders or accounts', async () => {
    const from = busyShop(makeFrom())
    const source = await from.stores.shop.snapshot('catalog')
    expect(source.catalog).toEqual(from.stores.shop.versions.current())
    expect(source.membersVersion).toBe(1)
    expect(source.applied.index).toBe(0)
    // Decompress the snapshot before searching it for text.
    const bytes = Buffer.concat([
      ...decompressBlocks(createChunkReader([await readAllBytes(Promise.resolve(source))])),
    ])
    expect(bytes.includes('"handle":"lamp"')).toBe(true)
    for (const secret of ['secret', 'Secret', user, orderId(1)])
      expect(bytes.includes(secret), `${secret}`).toBe(false)
    const to = makeTo().open()
    setCluster(to)
    await copySnapshot(from.stores.shop, to.shop, 'catalog')
    expect(to.shop.versions.current()).toEqual(from.stores.shop.versions.current())
    expect(to.shop.members.all()).toEqual(from.stores.shop.members.all())
    expect(to.shop.replicationMode()).toBe('broadcast')
    expect(to.shop.applied().index).toBe(0)
    expect(to.shop.orders.page({ limit: 5 }).items).toEqual([])
    expect(to.shop.currency.code()).toBe('USD')
    expect(to.shop.orders.state().count).toBe(0)
    expect(to.shop.lists.page({ category: 'lights', sort: 'title', limit: 5 }).total).toBe(1)
  })
}

/**
 * Defines the tests that concern only the sender or only the receiver. These tests need not run for a sender
 * and a receiver with different kinds of storage.
 */
function defineRuleTests(makeFrom: () => StorageBackend, makeTo: () => StorageBackend): void {
  test('a snapshot excludes the writes that are made while it is being read', async () => {
    const from = busyShop(makeFrom())
    const source = await from.stores.shop.snapshot('full')
    const sink = (() => {
      const to = makeTo().open()
      setCluster(to)
      return { to, sink: to.shop.receive('full') }
    })()
    for (let offset = 0; offset < source.sizeBytes; offset += 1_024) {
      await sink.sink.write(await source.read(offset, 1_024))
      if (offset === 1_024) from.applying.change(replace('later'))
    }
    expect(from.stores.shop.versions.current().version).toBe(source.catalog.version + 1)
    await source.close()
    await sink.sink.install()
    expect(sink.to.shop.applied()).toEqual(source.applied)
    expect(sink.to.shop.versions.current()).toEqual(source.catalog)
    expect(computeCatalogDigest(sink.to.shop.products.texts())).toBe(source.catalog.digest)
  })

  test('a snapshot is rejected if it is truncated, corrupt, older than the receiver’s rows, or from another cluster', async () => {
    const from = busyShop(makeFrom())
    const good = await readAllBytes(from.stores.shop.snapshot('full'))
    const toBackend = makeTo()
    let to = toBackend.open()
    setCluster(to)
    const own = new TestStateMachine(to.shop).begin()
    own.change(replace('own'))
    const before = [...to.shop.products.texts()]
    const install = async (bytes: Uint8Array, kind: 'full' | 'catalog' = 'full'): Promise<void> => {
      const sink = to.shop.receive(kind)
      await sink.write(bytes)
      await sink.install()
    }
    const flipped = Buffer.concat([...decompressBlocks(createChunkReader([good]))])
    for (let at; (at = flipped.indexOf('"handle":"lamp"')) >= 0;) flipped.write('X', at + 12)
    const rotten = Buffer.from(good)
    // Flip a bit of the last block's checksum. Some other bit flips decode to the same data.
    rotten[good.length - 5] = (rotten[good.length - 5] ?? 0) ^ 0x40
    const bad: [string, Uint8Array][] = [
      ['empty', new Uint8Array(0)],
      ['torn', good.subarray(0, good.length - 4_096)],
      ['no database', Buffer.from('x'.repeat(8_192))],
      ['a changed product', Buffer.concat([...compressBlocks(splitIntoBlocks(flipped))])],
      ['a changed bit on the way', rotten],
    ]
    for (const [name, bytes] of bad) await expect(install(bytes), `${name}`).rejects.toThrow(SoukError)
    for (let n = 1; n < 9; n += 1) own.change(replace(`own-${n}`))
    await expect(install(good)).rejects.toThrow('older')
    await expect(install(good, 'catalog')).rejects.toThrow('older')
    const unrelated = makeFrom().open()
    setCluster(unrelated, otherClusterId)
    await expect(install(await readAllBytes(unrelated.shop.snapshot('full')))).rejects.toThrow(
      'another cluster',
    )
    const abandoned = to.shop.receive('full')
    await abandoned.write(good)
    await abandoned.abandon()
    to = toBackend.reopen(to)
    expect([...to.shop.products.texts()].slice(0, before.length)).toEqual(before)
    expect(to.shop.replicationMode()).toBe('log')
  })

  test('a newer member list that the receiver stores while it validates a catalog snapshot survives the install', async () => {
    const from = busyShop(makeFrom())
    const good = await readAllBytes(from.stores.shop.snapshot('catalog'))
    const to = makeTo().open()
    setCluster(to)
    const sink = to.shop.receive('catalog')
    await sink.write(good)
    let swapped = 0
    const installing = sink.install(() => {
      expect(to.shop.versions.current()).toEqual(from.stores.shop.versions.current())
      expect(to.shop.currency.code()).toBe('USD')
      swapped += 1
    })
    // In memory the swap has happened by now; with files the thread has just been started.
    to.shop.transaction((tables) => tables.members.setVersion(99))
    await installing
    expect(swapped).toBe(1)
    expect(to.shop.members.version()).toBe(99)
  })

  test('a snapshot never takes the receiver backward: a voter rejects an older one, and a non-voter keeps its newer member list', async () => {
    const from = busyShop(makeFrom())
    const to = makeTo().open()
    setCluster(to)
    await copySnapshot(from.stores.shop, to.shop, 'full')
    const ahead = new TestStateMachine(to.shop)
    ahead.run({ kind: 'member.update', id: 'idn1' as never, capacity: 7 })
    await expect(copySnapshot(from.stores.shop, to.shop, 'full')).rejects.toThrow('before')
    await expect(copySnapshot(from.stores.shop, to.shop, 'catalog')).rejects.toThrow('follows the log')
    expect(to.shop.orders.state().count).toBe(1)
    to.shop.setReplicationMode('broadcast')
    await copySnapshot(from.stores.shop, to.shop, 'catalog')
    expect(to.shop.members.all()[0]?.capacity).toBe(7)
    expect(to.shop.members.version()).toBe(ahead.index)
    expect(from.stores.shop.variants.get(variant('lamp-sku').id)?.price).toBe(1_000)
  })

  test('a full snapshot installs exactly its own member list, even if the receiver has a newer one from gossip', async () => {
    const from = busyShop(makeFrom())
    const to = makeTo().open()
    setCluster(to)
    to.shop.transaction((tables) => {
      tables.members.put({ ...memberJoin('n7'), draining: false, joinedIndex: 30 })
      tables.members.setVersion(30)
    })
    await copySnapshot(from.stores.shop, to.shop, 'full')
    expect(to.shop.members.all()).toEqual(from.stores.shop.members.all())
    expect(to.shop.members.version()).toBe(1)
  })

  test('a snapshot with an older catalog is accepted if the receiver’s rows have diverged', async () => {
    const from = busyShop(makeFrom())
    const to = makeTo().open()
    setCluster(to)
    await copySnapshot(from.stores.shop, to.shop, 'full')
    to.shop.transaction((tables) => tables.versions.setCurrent({ ...tables.versions.current(), version: 99 }))
    await expect(copySnapshot(from.stores.shop, to.shop, 'full')).rejects.toThrow('older')
    to.shop.setDiverged('for the test')
    await copySnapshot(from.stores.shop, to.shop, 'full')
    expect(to.shop.diverged()).toBeNull()
    expect(to.shop.versions.current()).toEqual(from.stores.shop.versions.current())
  })
}
