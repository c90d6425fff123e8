/** Staff create, edit and exchange orders. The simulator checks the books after random sequences of these. */

import { describe, expect, test, vi } from 'vitest'
import type { Draft } from '#features/staff-orders/node/draft.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { countUnshipped } from '#node/shop/orders/shipments/fulfillment.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { buyerContact, exportingSettings } from '#test/fixtures/invoices.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { listInvoices, setInvoicing } from '#test/node/shop/invoices/sales.ts'
import { hourMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const lamp = variantId('LAMP')
const shade = variantId('SHADE')
const lamps = (quantity: number, unitPrice?: number) => ({ variant: lamp, quantity, unitPrice })
const shades = (quantity: number, unitPrice?: number) => ({ variant: shade, quantity, unitPrice })

/**
 * Starts a shop with five lamps at 10.00 and five shades at 2.50. Shipping costs 4.90, and TEN is for one
 * order.
 */
async function startShop(settings: Partial<CheckoutSettings> = {}) {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.primary!
  const { orders, stock, discounts } = stores.shop
  await setInvoicing(cluster, settings)
  await cluster.run(api.stock.update([lamp, shade].map((variant) => ({ variant, quantity: 5 }))))
  await cluster.run(putCode(api, 'TEN', { usesMax: 1 }))
  let keys = 0
  const create = (draft: Draft, key = String((keys += 1))) =>
    cluster.run(api.staffOrders.create({ contact: buyerContact, ...draft }, key, 'Zoë'))
  const edit = (order: OrderId, draft: Draft, revision = orders.get(order)!.history.length) =>
    cluster.run(api.staffOrders.edit({ ...draft, edit: { order, revision } }, 'Zoë'))
  const change = (id: OrderId, transition: OrderChange) =>
    cluster.run(api.orders.change(id, { reference: String((keys += 1)), ...transition }))
  return {
    cluster,
    api,
    create,
    edit,
    change,
    get: (id: OrderId) => orders.get(id)!,
    ledger: (id: OrderId) => getLedger(orders.get(id)!),
    count: () => [stock.get(lamp)?.quantity, stock.get(shade)?.quantity, discounts.get('TEN')?.uses],
    documents: async () =>
      (await listInvoices(cluster)).map(({ kind, total }) => (kind === 'invoice' ? total : -total)),
    sell: async (draft: Draft): Promise<OrderId> => {
      const { id } = await create(draft)
      await change(id, { to: 'paid' })
      await change(id, { to: 'shipped' })
      return id
    },
  }
}

describe('creating an order', () => {
  test('an order with custom prices is created once per idempotency key, and takes its stock and discount code once', async () => {
    const { create, count } = await startShop()
    const draft = { lines: [lamps(2, 800), shades(1)], shippingPrice: 100, discountCode: 'TEN' }
    const [first, second] = await Promise.all([create(draft, 'k'), create(draft, 'k')])
    expect(first).toMatchObject({ id: second.id, number: 'S-000001', total: 1_765 })
    expect(count()).toEqual([3, 4, 1])
    await expect(create({ lines: [lamps(1)] }, 'k')).rejects.toMatchObject({ code: 'key-reused' })
  })

  test('a retry is recognized at a node that has yet to learn the cluster’s feature level', async () => {
    const { cluster, create } = await startShop()
    const { id } = await create({ lines: [lamps(1)] }, 'k')
    const { log } = cluster.primary!.parts
    vi.spyOn(log, 'supports').mockImplementation(({ level }) => level < 5)
    expect(await create({ lines: [lamps(1)] }, 'k')).toMatchObject({ id })
  })

  test.each<[Draft, string]>([
    [{ lines: [] }, 'at least one item'],
    [{ lines: [lamps(3), lamps(3, 1)] }, 'needs 6 × Lamp, and the stock is 5'],
    [{ lines: [{ variant: variantId('GONE'), quantity: 1 }] }, 'not in the catalog'],
    [{ lines: [lamps(1)], discountCode: 'NINE' }, 'no such discount code'],
    [{ lines: [lamps(1)], contact: { country: 'FR' } }, 'no shipping rate'],
    [{ lines: [lamps(1)], total: 1_000 }, 'the total has changed'],
  ])(
    'the invalid draft %j is refused, changes nothing, and leaves its idempotency key unused',
    async (draft, message) => {
      const { create, count } = await startShop()
      await expect(create(draft, 'k')).rejects.toThrow(message)
      expect(count()).toEqual([5, 5, 0])
      expect((await create({ lines: [lamps(1)] }, 'k')).number).toBe('S-000001')
    },
  )

  test('with a custom shipping price, an order can go to a country without rates, and its payment link lasts as long as a bank transfer’s deadline', async () => {
    const { create } = await startShop({ payWithinHours: 48, payOnlineWithinMinutes: 30 })
    const own = { shippingMethod: 'Courier', shippingPrice: 2_000, paymentMethod: 'online' } as const
    const order = await create({ lines: [lamps(1)], contact: { country: 'FR' }, ...own })
    expect(order.total).toBe(3_000)
    expect(Date.parse(order.payBy!) - Date.parse(order.createdAt)).toEqual(48 * hourMs)
  })
})

describe('editing an order', () => {
  test('an edit that is sent twice keeps the agreed prices, and adjusts the stock and replaces the invoice only once', async () => {
    const { create, edit, change, count, documents, get, ledger } = await startShop()
    const { id } = await create({ lines: [lamps(2, 800)] })
    await change(id, { to: 'paid' })
    for (const _ of [1, 2]) await edit(id, { lines: [shades(4), lamps(1)] }, 3)
    expect(ledger(id)).toMatchObject({ status: 'placed', balance: 200 })
    expect(count()).toEqual([4, 1, 0])
    expect(await documents()).toEqual([2_090, -2_090, 2_290])
    expect(getOrderAtRevision(get(id), 3)).toMatchObject({
      status: 'paid',
      total: 2_090,
      lines: [{ quantity: 2 }],
    })
    expect(await edit(id, { lines: [lamps(1)] })).toMatchObject({ status: 'paid', payment: 'refund-due' })
    await change(id, { to: 'cancelled' })
    expect(count()).toEqual([5, 5, 0])
    expect(ledger(id).balance).toBe(-2_090)
  })

  test('a retried edit returns its first result, but an edit that changed nothing is not stored and so is checked again', async () => {
    const { create, edit, change, get } = await startShop()
    const { id } = await create({ lines: [lamps(2)] })
    const same = { lines: [lamps(2)] }
    const fewer = { lines: [lamps(1)] }
    await edit(id, same, 2)
    expect(get(id).history).toHaveLength(2)
    await edit(id, fewer, 2)
    await change(id, { to: 'cancelled' })
    expect(await edit(id, fewer, 2)).toMatchObject({ status: 'placed', lines: [{ quantity: 1 }] })
    await expect(edit(id, same, 2)).rejects.toMatchObject({ code: 'precondition-failed' })
  })

  test('an edit applies the order’s discount code with its original value, and removing the code releases its use', async () => {
    const { cluster, api, create, edit, count } = await startShop()
    const { id } = await create({ lines: [lamps(1)], discountCode: 'TEN' })
    await cluster.run(putCode(api, 'TEN', { value: { type: 'percent', percent: '50' }, isEnabled: false }))
    expect((await edit(id, { lines: [lamps(2)] })).total).toBe(2_290)
    expect(count()).toEqual([3, 5, 1])
    expect((await edit(id, { lines: [lamps(2)], discountCode: null })).total).toBe(2_490)
    expect(count()).toEqual([3, 5, 0])
  })

  test('an edit preserves earlier refunds of goodwill and shipping, and does not restock refunded units again', async () => {
    const { create, edit, change, count, ledger, documents } = await startShop()
    const { id } = await create({ lines: [lamps(3)] })
    await change(id, { to: 'paid' })
    await change(id, { to: 'refunded', lines: [{ line: 0, quantity: 1 }], shipping: true })
    await change(id, { to: 'refunded', amount: 300 })
    await edit(id, { lines: [lamps(1), shades(4)] })
    expect([ledger(id), count()]).toMatchObject([{ status: 'paid', credited: 2_790, balance: 0 }, [4, 1, 0]])
    expect(await documents()).toEqual([3_490, -1_490, -300, -1_700, 1_700])
  })

  test('a line keeps its own metadata when an edit removes another line of the same variant', async () => {
    const { create, edit, get } = await startShop()
    const engraved = (name: string) => ({ ...lamps(1), metadata: { engraving: name } })
    const { id } = await create({ lines: [engraved('Ada'), engraved('Bob')] })
    await edit(id, { lines: [shades(1), { ...lamps(1), line: 1 }] })
    expect(getCurrent(get(id)).lines.map(({ variant, metadata }) => [variant, metadata])).toEqual([
      [lamp, { engraving: 'Bob' }],
      [shade, undefined],
    ])
  })

  test('editing an export order does not deduct the shop’s own tax from its prices a second time', async () => {
    const taxRates = exportingSettings.taxRates.map((rate) =>
      rate.country === 'CH' ? { ...rate, deductsHomeTax: true as const } : rate,
    )
    const { create, edit } = await startShop({ ...exportingSettings, taxRates })
    const { id } = await create({ lines: [lamps(1)], contact: { country: 'CH' } })
    expect((await edit(id, { lines: [lamps(2), shades(1)] })).lines).toMatchObject([
      { unitPrice: 840 },
      { unitPrice: 210 },
    ])
  })

  test('an export that becomes a pickup pays the shop’s own tax, until it becomes an export again', async () => {
    const taxRates = exportingSettings.taxRates.map((rate) =>
      rate.country === 'CH' ? { ...rate, deductsHomeTax: true as const } : rate,
    )
    const parcel = exportingSettings.shippingRates[0]!
    const shippingRates = [parcel, { ...parcel, name: 'Pickup', price: 0, pickup: { instructions: '' } }]
    const { create, edit, get } = await startShop({ ...exportingSettings, taxRates, shippingRates })
    const lines = [lamps(1)]
    const contact = { country: 'CH' }
    const { id, total } = await create({ lines, contact, shippingMethod: parcel.name, discountCode: 'TEN' })
    await edit(id, { lines, shippingMethod: 'Pickup' })
    expect(getCurrent(get(id))).toMatchObject({ lines: [{ unitPrice: 1_000 }], total: 900 })
    await edit(id, { lines, shippingMethod: parcel.name })
    expect(getCurrent(get(id))).toMatchObject({ lines: [{ unitPrice: 840 }], total })
    await edit(id, { lines: [lamps(1, 800)], shippingMethod: 'Pickup' })
    expect(getCurrent(get(id)).lines).toMatchObject([{ unitPrice: 800 }])
  })

  test('an edit is refused if its revision is outdated, stock is short, a paid order would become free, or the order has shipped', async () => {
    const { create, edit, change, count } = await startShop()
    const { id } = await create({ lines: [lamps(2)] })
    await change(id, { to: 'paid' })
    await expect(edit(id, { lines: [lamps(1)] }, 2)).rejects.toMatchObject({ code: 'precondition-failed' })
    await expect(edit(id, { lines: [lamps(6)] })).rejects.toThrow('the stock is 3')
    await expect(edit(id, { lines: [lamps(1, 0)], shippingPrice: 0 })).rejects.toThrow('can’t become free')
    expect((await edit(id, { lines: [lamps(2)] })).history).toHaveLength(3)
    await change(id, { to: 'shipped' })
    await expect(edit(id, { lines: [lamps(1)] })).rejects.toThrow("can't be edited")
    expect(count()).toEqual([3, 5, 0])
  })
})

describe('exchanging items', () => {
  const returning = (order: OrderId) => ({ order, lines: [{ line: 0, quantity: 1 }], restock: true })

  test.each([
    [4, 'paid', 0, 0],
    [5, 'placed', 0, 250],
    [1, 'paid', -750, 0],
  ])(
    'when a lamp is exchanged for %i shades, the returned lamp pays for the shades up to its value',
    async (units, status, first, second) => {
      const { create, sell, ledger, count, documents } = await startShop()
      const sold = await sell({ lines: [lamps(2)] })
      const draft = { lines: [shades(units)], exchange: returning(sold) }
      const [{ id }] = await Promise.all([create(draft, 'k'), create(draft, 'k')])
      expect([ledger(sold).balance, ledger(id)]).toMatchObject([first, { status, balance: second }])
      expect(count()).toEqual([4, 5 - units, 0])
      expect(await documents()).toEqual([2_490, -1_000, ...(status === 'paid' ? [units * 250] : [])])
    },
  )

  test('an exchange on a partly shipped order can return only shipped units, and the other units still ship', async () => {
    const { create, change, get } = await startShop()
    const { id } = await create({ lines: [lamps(2)] })
    await change(id, { to: 'paid' })
    await change(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
    await create({ lines: [shades(4)], exchange: returning(id) })
    await expect(create({ lines: [shades(1)], exchange: returning(id) })).rejects.toThrow('has shipped')
    expect(get(id).status).toBe('paid')
    expect(countUnshipped(get(id))).toEqual([1])
  })

  test('canceling the exchange of an exchange moves its money back to the original order, where a refund is then due', async () => {
    const { create, sell, change, ledger } = await startShop()
    const sold = await sell({ lines: [lamps(1)] })
    const second = (await create({ lines: [lamps(1)], exchange: returning(sold) })).id
    await change(second, { to: 'shipped' })
    const third = (await create({ lines: [shades(4)], exchange: returning(second) })).id
    await change(third, { to: 'cancelled' })
    expect([sold, second, third].map((id) => ledger(id).balance)).toEqual([-1_000, 0, 0])
  })

  test('exchanging an item of an unpaid order leaves the debt on the original order, and the item can’t be returned twice', async () => {
    const { create, change, ledger } = await startShop()
    const { id: sold } = await create({ lines: [lamps(1)] })
    const draft = { lines: [shades(1)], exchange: returning(sold) }
    await expect(create(draft)).rejects.toThrow('has shipped')
    await change(sold, { to: 'shipped' })
    const { id } = await create(draft)
    expect([ledger(sold), ledger(id)]).toMatchObject([{ balance: 740 }, { balance: 0, status: 'paid' }])
    await expect(create(draft)).rejects.toMatchObject({ code: 'conflict' })
  })
})
