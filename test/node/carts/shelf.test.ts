import { expect, test } from 'vitest'
import type { CartContext } from '../../../node/carts/context.ts'
import { CartShelf } from '../../../node/carts/shelf.ts'
import type { StoredCart } from '../../../node/carts/stored-cart.ts'
import type { OrderId, Sku, Tag, UserId } from '../../../node/kit/ids.ts'
import { seededRandom } from '../../sim/machines/random.ts'
import { slowDisk } from '../../worlds/slow-disk.ts'
import { user } from '../../worlds/store-world.ts'
import { storedCart } from '../../worlds/stored-cart.ts'

function slowShelf(isHome = (of: UserId) => of === user) {
  const { scheduler, local, commit, life } = slowDisk(100)
  const context = { stores: { local }, random: seededRandom(1), life } as unknown as CartContext
  const shelf = new CartShelf(context, commit, isHome)
  const add = (sku: string, users = [user]): Promise<unknown> => {
    const edit = { kind: 'add', sku: sku as Sku, quantity: 1 } as const
    const added = users.map((each) =>
      shelf.update(each, ({ document, writer }) => document.edit(edit, writer)),
    )
    return scheduler.settle(Promise.all(added), 1_000)
  }
  return { scheduler, local, shelf, add }
}

test('what a second order did to a cart gets to the disk, though the first is still on its way there', async () => {
  const { scheduler, local, shelf, add } = slowShelf()
  const sell = async (order: string, tag: Tag): Promise<void> => {
    const id = `o${order.repeat(32)}` as OrderId
    await shelf.update(user, ({ document }) => document.markSold(id, [tag]), { isRepeatable: true })
  }

  for (const sku of ['A', 'B', 'C']) await add(sku)
  const { document } = shelf.get(user) as StoredCart
  const [first, second] = document.checkout().tags as [Tag, Tag, Tag]
  await sell('1', first)
  await scheduler.runFor(50)
  await sell('2', second)
  await add('D')
  expect(storedCart(local, user)?.contentHash()).toBe(shelf.get(user)?.hash)
})

test('nobody finds a cart whose deletion is on its way to the disk', async () => {
  const { scheduler, shelf, add } = slowShelf()
  for (const remove of [() => shelf.discard(user), () => shelf.erase(user)]) {
    await add('A')
    const removed = remove()
    await scheduler.runFor(50)
    expect(shelf.get(user)).toBeNull()
    await scheduler.settle(removed, 1_000)
    expect(shelf.get(user)).toBeNull()
  }
})

/** More than there are open documents. */
const crowd = Array.from({ length: 2_100 }, (_, number) => `u${number}` as UserId)

test('copies for other homes close no document of this one', async () => {
  const { shelf, add } = slowShelf()
  await add('A')
  for (const other of crowd) await add('A', [other])
  expect([user, ...crowd].filter((each) => shelf.get(each)?.isOpen)).toEqual([user])
})

test('a home closes the documents that were not used for long, and they lose nothing', async () => {
  const { shelf, add } = slowShelf(() => true)
  await add('A', crowd)
  await add('A')
  expect(crowd.filter((each) => shelf.get(each)?.isOpen).length).toBeLessThan(2_000)
  await add('A', crowd)
  for (const each of crowd)
    expect(shelf.get(each)?.document.contents().lines).toEqual([{ sku: 'A', quantity: 2 }])
})
