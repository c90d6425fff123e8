// @module-tag quick

/**
 * The same commands give the same rows, whether replicated by the log, a snapshot or the catalog broadcast.
 */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { OrderIntent } from '#crdt/types.ts'
import { applyVersion } from '#node/shop/catalog/apply-broadcast.ts'
import type { ProductChange } from '#node/shop/catalog/product.ts'
import { orderStepSchema } from '#node/shop/orders/order.ts'
import { computeCatalogDigest } from '#test/fixtures/catalog-digest.ts'
import {
  TestStateMachine,
  copySnapshot,
  handle,
  intent,
  memberJoin,
  memoryStores,
  orderId,
  otherUser,
  sku,
  tag,
  user,
  type CommandBody,
  type ShopDatabase,
  variantId,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { computeOrdersDigest } from '#test/node/shop/orders/digest.ts'
import type { MemberId, UserId } from '#util/ids.ts'

const name = fc.constantFrom('a', 'b', 'c', 'd')
const price = fc.record({
  amount: fc.constantFrom(100, 200),
  currency: fc.constantFrom('USD', 'USD', 'USD', 'EUR'),
})
const variants = fc.array(
  fc.record({ id: name.map(variantId), sku: fc.option(name.map(sku)), price }, { requiredKeys: ['sku'] }),
  {
    minLength: 1,
    maxLength: 3,
  },
)
const patch = fc.record(
  {
    title: fc.constantFrom('Lamp', 'Tent', 'Été'),
    category: name,
    tags: fc.array(name, { maxLength: 3 }),
    status: fc.constantFrom('active' as const, 'draft' as const),
    variants,
  },
  { requiredKeys: [] },
)
const ifMatch = fc.option(fc.constantFrom(1, 2, '*' as const, 'none' as const), { nil: undefined, freq: 5 })
const change: fc.Arbitrary<ProductChange> = fc
  .tuple(name.map(handle), patch, ifMatch, fc.integer({ min: 0, max: 5 }))
  .map(([of, fields, condition, dice]): ProductChange => {
    const guard = condition === undefined ? {} : { ifMatch: condition }
    return dice === 0 ? { op: 'delete', handle: of, ...guard } : { op: 'merge', handle: of, fields, ...guard }
  })

const userArbitrary: fc.Arbitrary<UserId> = fc.constantFrom(user, otherUser)
const order = fc.integer({ min: 1, max: 6 }).map(orderId)
const place: fc.Arbitrary<OrderIntent> = fc
  .record({
    id: order,
    user: userArbitrary,
    lines: fc.array(
      fc.record({
        variant: name.map(variantId),
        sku: fc.option(name.map(sku)),
        title: name,
        quantity: fc.constantFrom(1, 3),
        unitPrice: fc.constantFrom(100, 200),
      }),
      { maxLength: 2 },
    ),
    tags: fc.array(name.map(tag), { maxLength: 3 }),
    verdict: fc.constantFrom('agreed' as const, 'agreed' as const, 'cart-changed' as const),
    note: fc.string(),
  })
  .map(intent)
const memberId = name.map((text) => `id${text}` as MemberId)

const body: fc.Arbitrary<CommandBody> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc
      .array(change, { minLength: 1, maxLength: 4 })
      .map((changes): CommandBody => ({ kind: 'catalog.write', changes, by: 'p' })),
  },
  { weight: 4, arbitrary: place.map((one): CommandBody => ({ kind: 'order.place', intent: one })) },
  {
    weight: 2,
    arbitrary: fc
      .record({
        order,
        to: fc.constantFrom('shipped' as const, 'cancelled' as const),
        user: fc.option(userArbitrary, { nil: undefined }),
      })
      .map((one): CommandBody => ({ kind: 'order.transition', ...one })),
  },
  {
    weight: 3,
    arbitrary: fc
      .record({
        order,
        to: fc.constantFrom(...orderStepSchema.options),
        reference: name,
        revision: fc.constantFrom(undefined, 2, 3),
        user: fc.constantFrom(undefined, undefined, user),
      })
      .map((one): CommandBody => ({ kind: 'order.transition', ...one })),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(userArbitrary, name).map(([id, email]): CommandBody => ({
      kind: 'account.create',
      account: { id, email: `${email}@x.y`, passwordHash: 'h', createdAt: 't' },
    })),
  },
  {
    weight: 1,
    arbitrary: userArbitrary.chain((one) =>
      fc.constantFrom<CommandBody>(
        { kind: 'account.password', user: one, previousHash: 'h', passwordHash: 'h' },
        { kind: 'account.email', user: one, previousHash: 'h', email: 'changed@x.y' },
        { kind: 'account.revoke-sessions', user: one },
        { kind: 'account.record-password-reset', user: one },
        { kind: 'account.erase', user: one, previousHash: 'h' },
        { kind: 'tokens.revoke', tokens: [{ id: `of ${one}`, expiresAtMs: 1 }] },
      ),
    ),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(name, memberId, fc.constantFrom(undefined, 'north', 'south'))
      .map(([node, id, zone]): CommandBody => ({
        kind: 'member.declare',
        member: { ...memberJoin(node, id), zone },
      })),
  },
  { weight: 1, arbitrary: memberId.map((id): CommandBody => ({ kind: 'member.remove', id })) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(memberId, fc.boolean())
      .map(([id, confirmed]): CommandBody => ({ kind: 'member.retire', id, confirmed })),
  },
)

/** Reads everything that must be identical on two voters. */
function rows(shop: ShopDatabase): unknown {
  return {
    catalog: shop.versions.current(),
    products: [...shop.products.texts()],
    lists: (['title', 'price', '-price', 'newest'] as const).map((sort) =>
      shop.lists.page({ sort, limit: 100 }),
    ),
    search: shop.lists.page({ q: 'lamp', sort: 'relevance', limit: 100 }).total,
    categories: shop.facets.categories(),
    versions: shop.versions.after(0, 1e9),
    orders: shop.orders.page({ limit: 100 }),
    notices: shop.orders.updatesSince(0, 100),
    digest: shop.orders.state(),
    members: [shop.members.all(), shop.members.removed(), shop.members.version()],
    accounts: [shop.accounts.get(user), shop.accounts.get(otherUser), shop.accounts.digest()],
    revocations: [
      shop.accounts.loggedOutSince(0, 100),
      shop.accounts.erasedSince(0, 100),
      shop.accounts.revokedSince(0, 100),
    ],
    sold: ['a', 'b', 'c', 'd'].map((one) => shop.orders.soldTo(tag(one))),
    applied: shop.applied(),
  }
}

test('nodes end up with the same rows whether they run every command, start from a snapshot midway, or get only the catalog broadcast', async () => {
  const history = fc.array(fc.record({ body, retry: fc.boolean() }), { minLength: 1, maxLength: 40 })
  await fc.assert(
    fc.property(history, fc.double({ min: 0, max: 1, noNaN: true }), async (commands, middle) => {
      const first = new TestStateMachine(memoryStores().shop).begin()
      const second = new TestStateMachine(memoryStores().shop).begin()
      const { shop: broadcast } = memoryStores()
      const late = memoryStores().shop
      let third: TestStateMachine | null = null
      for (const [position, command] of commands.entries()) {
        if (third === null && position >= middle * commands.length) {
          await copySnapshot(first.shop, late, 'full')
          third = new TestStateMachine(late)
        }
        for (const id of command.retry ? ['twice', 'twice'] : ['once']) {
          const outcomes = [first, second, ...(third === null ? [] : [third])].map((one) =>
            one.run(command.body, `${id}-${position}`),
          )
          for (const outcome of outcomes) expect(outcome).toEqual(outcomes[0])
          const version = outcomes[0]?.version ?? null
          if (version !== null) broadcast.transaction((tables) => applyVersion(tables, version))
        }
      }
      expect(rows(second.shop)).toEqual(rows(first.shop))
      expect(rows(third === null ? second.shop : late)).toEqual(rows(first.shop))
      const { shop } = first
      expect(computeCatalogDigest(first.shop.products.texts())).toBe(shop.versions.current().digest)
      expect(computeOrdersDigest(first.shop.orders.page({ limit: 100 }).items)).toEqual(shop.orders.state())
      expect([...broadcast.products.texts()]).toEqual([...first.shop.products.texts()])
      expect(broadcast.versions.current()).toEqual(shop.versions.current())
    }),
    { numRuns: cases(120) },
  )
})
