// @module-tag quick

/** Discount codes and checkout settings on a simulated cluster. */

import { describe, expect, test } from 'vitest'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { variantId } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { ascending } from '#util/comparators.ts'
import type { UserId } from '#util/ids.ts'

const code = 'TEN'
const password = 'correct horse'
const tenPercent: DiscountFields = {
  code,
  value: { type: 'percent', percent: '10' },
  isEnabled: true,
  subtotalMin: null,
  startsAt: null,
  endsAt: null,
  usesMax: null,
  isOncePerCustomer: false,
}

/** Acts as staff and shoppers through the last running node. A lamp costs 1,000. */
function createShop(cluster: SimulatedCluster) {
  let keys = 0
  const at = (): Host => cluster.up.at(-1)!
  const place = async (user: UserId, email?: string): Promise<OrderRecord> => {
    const contact = email === undefined ? {} : { contact: { email } }
    const request = { key: `key-${(keys += 1)}`, hash: '*', discountCode: code, ...contact }
    return (await at().api.orders.place(user, request)).order
  }
  const order = async (user = cluster.guest(), email?: string): Promise<OrderRecord> => {
    await cluster.add(user, at())
    return await cluster.run(place(user, email))
  }
  return {
    cluster,
    at,
    place,
    order,
    outcome: async (user?: UserId, email?: string) => describeOutcome(await order(user, email)),
    put: (fields: Partial<DiscountFields>, revision?: number) =>
      cluster.run(at().api.discounts.put({ ...tenPercent, ...fields }, revision)),
    uses: async () => (await cluster.run(at().api.discounts.get(code)))?.uses,
    cancel: ({ user, id }: OrderRecord) => cluster.run(at().api.orders.cancel(user, id)),
    pay: ({ id }: OrderRecord) => cluster.run(at().api.orders.change(id, { to: 'paid', reference: 'p' })),
    register: async (email: string, guest?: UserId) =>
      (await cluster.run(at().api.users.register({ email, password, ...(guest && { guest }) }))).user.id,
  }
}

async function startShop(fields: Partial<DiscountFields>, nodes = 1, eligible = nodes) {
  const shop = createShop(await stockedCluster(nodes, { eligible }))
  await shop.put(fields)
  return shop
}

function describeOutcome({ status, discountRefusal }: OrderRecord): string {
  return discountRefusal?.reason ?? status
}

test('a gift goes to exactly as many orders as it has stock, although the primary is killed among them', async () => {
  const shop = createShop(await stockedCluster(3, { eligible: 3 }))
  const { cluster } = shop
  const { api } = shop.at()
  const variant = variantId('SHADE')
  await cluster.run(api.stock.update([{ variant, quantity: 5 }]))
  await shop.put({ code: 'GIFT', isAutomatic: true, value: { type: 'gift', variant } })
  const users = Array.from({ length: 12 }, () => cluster.guest())
  for (const user of users) await cluster.add(user, shop.at())
  const place = (user: UserId) => shop.at().api.orders.place(user, { key: 'k', hash: '*' })
  await cluster.run(Promise.all(users.slice(0, 3).map(place)))
  const pending = Promise.allSettled(users.slice(3).map(place))
  cluster.primary!.kill()
  await cluster.run(pending)
  await cluster.waitFor('there is a new primary', () => cluster.primary !== null)
  const orders = (await cluster.run(Promise.all(users.map(place)))).map(({ order }) => order)
  const counts = orders.toSorted(ascending(({ number }) => number!)).map(({ lines }) => lines.length - 1)
  expect(counts).toEqual([1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0])
})

describe('a code’s limit on total uses', () => {
  test('concurrent orders can’t exceed a code’s limit on uses, and neither can orders after a failover', async () => {
    const shop = await startShop({ usesMax: 3 }, 3)
    const { cluster } = shop
    const users = Array.from({ length: 8 }, () => cluster.guest())
    for (const user of users) await cluster.add(user, shop.at())
    const orders = await cluster.run(Promise.all(users.map((user) => shop.place(user))))
    expect(orders.filter(({ status }) => status === 'placed').map(({ total }) => total)).toEqual([
      900, 900, 900,
    ])
    expect(orders.filter((order) => describeOutcome(order) === 'used-up')).toHaveLength(5)
    cluster.primary!.kill()
    await cluster.waitFor('there is a new primary', () => cluster.primary !== null)
    expect(await shop.outcome()).toBe('used-up')
    expect(await shop.uses()).toBe(3)
  })

  test('canceling an order releases its use of a code, and editing the code keeps its count of uses', async () => {
    const shop = await startShop({ usesMax: 1 })
    await shop.cancel(await shop.order())
    expect(await shop.outcome()).toBe('placed')
    expect(await shop.outcome()).toBe('used-up')
    expect((await shop.put({ usesMax: 2 })).uses).toBe(1)
    expect(await shop.outcome()).toBe('placed')
    expect(await shop.outcome()).toBe('used-up')
  })

  test('canceling an order that used a deleted discount does not release a use of a new discount with the same code', async () => {
    const shop = await startShop({})
    const old = await shop.order()
    await shop.cluster.run(shop.at().api.discounts.delete(code))
    expect(await shop.outcome()).toBe('unknown')
    await shop.put({ usesMax: 1 })
    await shop.order()
    await shop.cancel(old)
    expect(await shop.uses()).toBe(1)
  })
})

test('an order is refused if its code is not yet valid, expired or disabled, or if the subtotal is below the code’s minimum', async () => {
  const shop = await startShop({})
  const nowMs = shop.at().running.clock.wallMs()
  const [earlier, later] = [-3_600_000, 3_600_000].map((ms) => new Date(nowMs + ms).toISOString()) as [
    string,
    string,
  ]
  const cases: [Partial<DiscountFields>, string][] = [
    [{ startsAt: later }, 'not-started'],
    [{ endsAt: earlier }, 'expired'],
    [{ startsAt: earlier, endsAt: later }, 'placed'],
    [{ isEnabled: false }, 'expired'],
    [{ subtotalMin: 1_001 }, 'below-minimum'],
    [{ subtotalMin: 1_000 }, 'placed'],
  ]
  for (const [fields, expected] of cases) {
    await shop.put(fields)
    expect(await shop.outcome(), JSON.stringify(fields)).toEqual(expected)
  }
})

describe('a once-per-customer code', () => {
  const once = { isOncePerCustomer: true }

  test('the same guest session or email address, in any capitalization, can’t use the code again until the first order is canceled', async () => {
    const shop = await startShop(once)
    expect(await shop.outcome()).toBe('email-required')
    const first = await shop.order(undefined, 'ada@example.org')
    expect(await shop.outcome(first.user, 'other@example.org')).toBe('already-used')
    await shop.pay(first)
    expect(await shop.outcome(undefined, 'ADA@Example.org')).toBe('already-used')
    expect(await shop.outcome(undefined, 'grace@example.org')).toBe('placed')
    await shop.cancel(first)
    expect(await shop.outcome(undefined, 'ada@example.org')).toBe('placed')
  })

  test('a guest who has used the code can’t use it again by registering, whether with a new address or from a new session', async () => {
    const shop = await startShop(once)
    const { user: guest } = await shop.pay(await shop.order(undefined, 'ada@example.org'))
    expect(await shop.outcome(await shop.register('new@example.org', guest))).toBe('already-used')
    expect(await shop.outcome(await shop.register('Ada@example.org'), 'gift@example.org')).toBe(
      'already-used',
    )
  })

  test('an account that has used the code can’t use it again, even by logging out and ordering with its email address', async () => {
    const shop = await startShop(once)
    const account = await shop.register('ada@example.org')
    await shop.pay(await shop.order(account))
    expect(await shop.outcome(account, 'gift@example.org')).toBe('already-used')
    expect(await shop.outcome(undefined, 'Ada@example.org')).toBe('already-used')
  })

  test('somebody else’s unpaid order with a customer’s email address does not use up that customer’s code', async () => {
    const shop = await startShop(once)
    const { user: guest } = await shop.order(undefined, 'ada@example.org')
    expect(await shop.outcome(guest, 'other@example.org')).toBe('already-used')
    expect(await shop.outcome(await shop.register('ada@example.org'))).toBe('placed')
    expect(await shop.outcome(undefined, 'ada@example.org')).toBe('placed')
  })

  test('an erased customer can use the code again, but their earlier use still counts toward its total', async () => {
    const shop = await startShop(once)
    const { cluster } = shop
    const { api } = shop.at()
    const { id } = await shop.order(undefined, 'ada@example.org')
    await cluster.run(api.orders.change(id, { to: 'shipped' }))
    await cluster.run(api.erasures.erase('ada@example.org'))
    expect(await shop.uses()).toBe(1)
    expect(await shop.outcome(undefined, 'ada@example.org')).toBe('placed')
  })
})

test('saving a discount changes nothing if the revision is stale, or if a new code already exists', async () => {
  const shop = await startShop({})
  const { discounts } = shop.at().api
  const { revision } = await shop.put({ usesMax: 5 })
  await shop.order()
  // Using a code must not change its revision, or staff could never save a popular code.
  const edited = await shop.put({ usesMax: 6 }, revision)
  await expect(shop.put({}, revision)).rejects.toMatchObject({ code: 'precondition-failed' })
  await expect(shop.cluster.run(discounts.delete(code, revision))).rejects.toMatchObject({
    code: 'precondition-failed',
  })
  await expect(shop.put({}, 0)).rejects.toMatchObject({ code: 'conflict' })
  expect(await shop.cluster.run(discounts.get(code))).toEqual(edited)
})

test('a non-voter serves discount codes and checkout settings, and a restored backup has the codes with their counts of uses', async () => {
  const shop = await startShop({ usesMax: 2, isOncePerCustomer: true }, 4, 3)
  const { cluster } = shop
  const settings = { ...initialCheckoutSettings, country: 'DE', timeZone: 'Europe/Berlin' }
  await cluster.run(cluster.primary!.api.quotes.configure(settings, 0))
  await cluster.waitFor('the non-voter has the settings', () => shop.at().api.quotes.settings().revision > 0)
  expect(cluster.voters()).not.toContain(shop.at().name)
  await shop.pay(await shop.order(undefined, 'ada@example.org'))
  const file = await cluster.run(takeBackup(shop.at()))

  const restored = createShop(await restoredCluster(file))
  expect(restored.at().api.quotes.settings().value).toEqual(settings)
  const outcomes = []
  for (const name of ['ada', 'grace', 'joan'])
    outcomes.push(await restored.outcome(undefined, `${name}@example.org`))
  expect(outcomes).toEqual(['already-used', 'placed', 'used-up'])
})

test('concurrent updates of the settings at two nodes both take effect', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const [one, , , other] = cluster.hosts.map(({ api }) => api.quotes)
  await cluster.run(
    Promise.all([
      one!.update((settings) => ({ ...settings, country: 'DE' })),
      other!.update((settings) => ({ ...settings, payWithinHours: 48 })),
    ]),
  )
  await cluster.waitFor('all have both changes', () =>
    cluster.up.every(({ api }) => {
      const { country, payWithinHours } = api.quotes.settings().value
      return country === 'DE' && payWithinHours === 48
    }),
  )
  await expect(cluster.run(one!.configure(initialCheckoutSettings, 0))).rejects.toMatchObject({
    code: 'precondition-failed',
  })
})

test('an empty email address does not identify a guest for a once-per-customer code', async () => {
  const shop = await startShop({ isOncePerCustomer: true })
  const outcomes = [await shop.outcome(undefined, ''), await shop.outcome(undefined, '')]
  expect(outcomes).toEqual(['email-required', 'email-required'])
})
