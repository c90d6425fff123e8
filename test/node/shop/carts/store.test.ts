import { expect, test } from 'vitest'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { CartStore, documentIdleMs } from '#node/shop/carts/store.ts'
import { slowDisk } from '#test/fixtures/slow-disk.ts'
import { user } from '#test/fixtures/stores.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { UserId, VariantId } from '#util/ids.ts'

function createSlowStore(isHome = (of: UserId) => of === user) {
  const { scheduler, local, commit, life, clock } = slowDisk(100)
  const homes = { commit, isHome, assignments: { delete: () => undefined } }
  const context = { stores: { local }, homes, random: seededRandom(1), life, clock } as unknown as CartContext
  const store = new CartStore(context)
  const add = (id: string, users = [user]): Promise<unknown> => {
    const edit = { kind: 'add', variant: id as VariantId, quantity: 1 } as const
    const added = users.map((each) =>
      store.update(each, ({ document, writer }) => document.edit(edit, writer)),
    )
    return scheduler.settle(Promise.all(added), 1_000)
  }
  return { scheduler, local, store, add }
}

test('the store’s latest durable sequence number does not include a change that is still being written', async () => {
  const { scheduler, store, add } = createSlowStore()
  await add('A')
  const edit = { kind: 'add', variant: 'B' as VariantId, quantity: 1 } as const
  const writing = store.update(user, ({ document, writer }) => document.edit(edit, writer))
  await scheduler.runFor(50)
  expect(store.storedSequence()).toBe(1)
  await scheduler.settle(writing, 1_000)
  expect(store.storedSequence()).toBe(2)
})

test('a cart reads as absent while its deletion is in flight', async () => {
  const { scheduler, store, add } = createSlowStore()
  for (const remove of [() => store.discard(user), () => store.erase(user)]) {
    await add('A')
    const removed: Promise<unknown> = remove()
    await scheduler.runFor(50)
    expect(store.get(user)).toBeNull()
    await scheduler.settle(removed, 1_000)
    expect(store.get(user)).toBeNull()
  }
})

test('a cart’s document is unloaded from memory when it is no longer used', async () => {
  const { scheduler, store, add } = createSlowStore()
  store.start()
  await add('A')
  await scheduler.runFor(documentIdleMs - 500)
  expect(store.get(user)?.isLoaded).toBe(true)
  await scheduler.runFor(2 * documentIdleMs)
  expect(store.get(user)?.isLoaded).toBe(false)
  expect(store.read(user).contents().lines).toHaveLength(1)
})

test('a replica stores a new cart’s bytes exactly as the home server encoded them, without loading the document', async () => {
  const home = createSlowStore()
  await home.add('A')
  const { bytes, hash } = home.store.readFullState(user) as { bytes: Uint8Array; hash: string }
  const { scheduler, store, local } = createSlowStore(() => false)
  expect(await store.append(user, null, bytes, hash.replace(/./, '-'))).toBe(false)
  const stored = store.append(user, null, bytes, hash)
  await scheduler.runFor(50)
  expect(store.get(user)).toBeNull()
  expect(await scheduler.settle(stored, 1_000)).toBe(true)
  expect(local.carts.content(user)).toEqual({ state: bytes, edits: [], hash, isUnfinished: false })
  expect(store.get(user)).toMatchObject({ hash, isLoaded: false })
})

/** More users than the document cache holds. */
const manyUsers = Array.from({ length: 2_100 }, (_, number) => `u${number}` as UserId)

test('storing replicas for other home servers does not evict the cached documents of the carts that this node serves', async () => {
  const { store, add } = createSlowStore()
  await add('A')
  for (const other of manyUsers) await add('A', [other])
  expect([user, ...manyUsers].filter((each) => store.get(each)?.isLoaded)).toEqual([user])
})

test('a home server evicts the least recently used documents without data loss', async () => {
  const { store, add } = createSlowStore(() => true)
  await add('A', manyUsers)
  await add('A')
  expect(manyUsers.filter((each) => store.get(each)?.isLoaded).length).toBeLessThan(2_000)
  await add('A', manyUsers)
  for (const each of manyUsers)
    expect(store.get(each)?.document.contents().lines).toEqual([{ variant: 'A', quantity: 2 }])
})
