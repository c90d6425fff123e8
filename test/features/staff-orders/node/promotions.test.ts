/** Refunds, edits and exchanges of orders with promotions. A promotion is never computed again. */

import { sum } from 'es-toolkit/math'
import { describe, expect, test } from 'vitest'
import { listDroppedGifts } from '#http/shop/orders/admin/refund-draft.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { listCurrentPromotions } from '#node/shop/quotes/quote.ts'
import { buyerContact, exportingSettings } from '#test/fixtures/invoices.ts'
import { toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import { SockShop } from '#test/fixtures/sock-shop.ts'
import { handle, replace, variant, variantId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'

const discountCode = 'WELCOME10'

/** Returns a shop with SOCKS, FIVE and GIFT, and a paid order in it. */
function buy(items: Items, terms = {}) {
  const shop = new SockShop(['SOCKS', 'FIVE', 'GIFT'])
  return { shop, id: shop.change(shop.checkOut(items, terms).id, 'paid') }
}

function ship(items: Items, terms = {}) {
  const { shop, id } = buy(items, terms)
  return { shop, id: shop.change(id, 'shipped') }
}

function listAmounts(shop: SockShop, id: OrderId): number[] {
  return listCurrentPromotions(getCurrent(shop.get(id)).quote).map(({ amount }) => amount)
}

describe('a return', () => {
  test('refunds an equal share for each of 3 socks, and the documents sum to what is left', () => {
    const { shop, id } = ship({ sock: 3 })
    expect([1, 2, 3].map(() => shop.credit(id, 0))).toEqual([667, 666, 667])
    expect(sum(Object.values(shop.sumDocuments(id)))).toBe(690)
  })

  test.for([
    ['one of 4 socks', { sock: 4 }, 0, 1, 750],
    ['the thin one of 3 different socks', { wool: 1, sock: 1, thin: 1 }, 2, 1, 429],
    ['a book of 3 mugs and 2 books', { mug: 3, book: 2 }, 1, 1, 1_800],
    ['4 of 5 mugs', { mug: 5 }, 0, 4, 4_320],
  ] as const)('of %s refunds what was paid for those units', ([, items, line, quantity, refund]) => {
    const { shop, id } = ship(items)
    expect(shop.credit(id, line, quantity)).toBe(refund)
  })

  test('leaves the remaining units their share, although they no longer meet the condition', () => {
    const { shop, id } = ship({ mug: 5 })
    shop.credit(id, 0, 4)
    expect(listAmounts(shop, id)).toEqual([120])
  })

  test('refunds each sock with its tax in a shop with net prices', () => {
    const shop = new SockShop(['SOCKS'], { pricesIncludeTax: false })
    shop.editProduct('sock', {
      variants: [{ id: variantId('sock'), price: { amount: 999, currency: 'USD' } }],
    })
    const { id, total } = shop.checkOut({ sock: 3 })
    shop.change(id, 'paid', 'shipped')
    expect([total, ...[1, 2, 3].map(() => shop.credit(id, 0))]).toEqual([3_199, 793, 792, 793])
  })
})

describe('an exchange', () => {
  test.for([
    ['a size of the same price', 'sockL', 0],
    ['a larger size', 'sockXL', 200],
    ['another product', 'mug', 533],
  ] as const)('of one of 3 socks for %s costs the difference', ([, item, due]) => {
    const { shop, id } = ship({ sock: 3 })
    expect(shop.balance(shop.exchange(id, { [item]: 1 }))).toBe(due)
  })

  test('gives another product no promotion, even if staff name the returned line', () => {
    const { shop, id } = ship({ sock: 3 })
    const lines = [{ variant: variantId('mug'), quantity: 1, line: 0 }]
    const exchange = shop.create({}, { lines, exchange: { order: id, lines: [{ line: 0, quantity: 1 }] } })
    expect(shop.balance(exchange)).toBe(533)
  })

  test('names the promotion of another size, and does not add the order’s code to it', () => {
    const { shop, id } = ship({ sock: 3, jacket: 1 }, { discountCode })
    const exchange = shop.exchange(id, { sockL: 1 })
    expect([shop.balance(exchange), ...listAmounts(shop, exchange)]).toEqual([0, 333])
  })

  test.for(['a first exchange', 'an edit of an exchange', 'a second exchange'])(
    'gives the order’s code to a further unit of a variant that had a promotion, if %s adds that unit',
    (way) => {
      const { shop, id } = ship({ jacket: 1, sock: 3 }, { discountCode })
      let last = shop.exchange(id, way === 'a first exchange' ? { sock: 1 } : { book: 1 })
      if (way === 'an edit of an exchange') shop.edit(last, { sock: 1 })
      if (way === 'a second exchange') last = shop.exchange(shop.change(last, 'shipped'), { sock: 1 })
      expect(getCurrent(shop.get(last)).total).toBe(900)
    },
  )

  test('gives the order’s code to a variant that had a promotion only in a canceled exchange', () => {
    const { shop, id } = ship({ jacket: 1, sock: 3 }, { discountCode })
    shop.change(shop.exchange(id, { sockL: 1 }, 1), { to: 'cancelled', voidsReturn: true })
    expect(shop.get(shop.exchange(id, { sockL: 1 })).total).toBe(900)
  })

  test('keeps the code on a variant that gets a promotion in the original order later', () => {
    const { shop, id } = buy({ jacket: 1, sock: 3 }, { discountCode })
    shop.change(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
    const exchange = shop.exchange(id, { sockL: 1 })
    shop.edit(id, { sock: 2, sockL: 1 })
    shop.edit(exchange, { sockL: 1, mug: 1 })
    expect(getCurrent(shop.get(exchange)).total).toBe(900 + 1_080)
  })

  test('does not change the promotion’s uses when it is canceled', () => {
    const { shop, id } = ship({ sock: 3 })
    shop.change(shop.exchange(id, { sockXL: 1 }), 'cancelled')
    expect(shop.uses('SOCKS')).toBe(1)
  })
})

describe('a size costs the same however it was exchanged', () => {
  /**
   * Returns a paid order of three S with "3 for 2", which covers only that size, and of one L with 10% off.
   */
  function buyVests() {
    const shop = new SockShop([], { shippingRates: [] })
    const variants = Object.entries({ S: 2_000, M: 4_000, L: 4_000 }).map(([size, price]) => ({
      ...variant(`vest${size}`, price),
      options: { size },
    }))
    const options = [{ name: 'size', values: ['S', 'M', 'L'] }]
    shop.run({ kind: 'catalog.write', changes: [replace('vest', { variants, options })], by: 'test' })
    shop.collect('cheap', { filter: { categories: [], tags: [], vendors: [], maxPrice: 2_500 } })
    shop.promote('VESTS', { value: { type: 'multi-buy', buy: 3, pay: 2 }, collections: ['cheap'] })
    const { id, total } = shop.checkOut({ vestS: 3, vestL: 1 }, { discountCode })
    expect(total).toBe(4_000 + 3_600)
    return { shop, id: shop.change(id, 'paid') }
  }

  test.for([
    [['vestS'], 1_800],
    [['vestM', 'vestS'], 1_800],
    [['vestS', 'vestM'], 3_600],
    [['vestS', 'vestL'], 3_600],
    [['vestS', 'vestM', 'vestS'], 1_800],
  ] as const)('L with the code becomes %j for %i', ([[first, ...later], price]) => {
    for (const way of ['edit', 'exchange']) {
      const { shop, id } = buyVests()
      let last = shop.exchange(shop.change(id, 'shipped'), { [first]: 1 }, 1)
      for (const size of later)
        if (way === 'edit') shop.edit(last, { [size]: 1 })
        else last = shop.exchange(shop.change(last, 'shipped'), { [size]: 1 })
      expect(getCurrent(shop.get(last)).total, way).toBe(price)
    }
  })

  test('L with the code becomes S by an edit of the order, and keeps the code beside the S with the promotion', () => {
    const { shop, id } = buyVests()
    shop.edit(id, { vestS: 4 })
    expect(shop.balance(id)).toBe(1_800 - 3_600)
    shop.edit(id, { vestS: 3, vestL: 1 })
    expect(shop.balance(id)).toBe(0)
  })

  test('S with the promotion becomes L, and takes the code from no other L', () => {
    const { shop, id } = buyVests()
    shop.edit(id, { vestS: 2, vestL: 2 })
    expect(shop.balance(id)).toBe(2_000)
  })

  test('one exchange of both kinds of units costs what two exchanges cost', () => {
    const { shop, id } = buyVests()
    const lines = [0, 1].map((line) => ({ line, quantity: 1 }))
    const exchange = shop.create({ vestM: 2 }, { exchange: { order: shop.change(id, 'shipped'), lines } })
    expect(shop.balance(exchange)).toBe(2_000)
  })
})

describe('an edit', () => {
  test.for([
    ['removes a sock', 2, -667],
    ['adds 3 socks, which get no promotion,', 6, 3_000],
  ] as const)('that %s is undone by the next edit', ([, sock, balance]) => {
    const { shop, id } = buy({ sock: 3 })
    shop.edit(id, { sock })
    expect(shop.balance(id)).toBe(balance)
    shop.edit(id, { sock: 3 })
    expect([shop.balance(id), ...listAmounts(shop, id)]).toEqual([0, 1_000])
  })

  test('gives the order’s code to an added product', () => {
    const { shop, id } = buy({ sock: 3, jacket: 1 }, { discountCode })
    shop.edit(id, { sock: 3, jacket: 1, mug: 2 })
    expect(shop.balance(id)).toBe(1_080)
  })

  test('that adds a code skips the lines with a promotion, also in another size', () => {
    const { shop, id } = buy({ sock: 3, book: 1 })
    shop.edit(id, { sock: 2, sockL: 1, book: 1 }, { discountCode })
    expect([shop.balance(id), sum(listAmounts(shop, id))]).toEqual([-200, 1_000])
  })

  test('refuses a code if every line has a promotion', () => {
    const { shop, id } = buy({ sock: 3 })
    expect(() => shop.edit(id, { sock: 3 }, { discountCode })).toThrow('covers none')
  })

  test('finds no share of a code on a line with a promotion, however earlier credits were rounded', () => {
    for (let sock = 4; sock < 12; sock += 1) {
      const shop = new SockShop(['SOCKS'])
      const { id } = shop.checkOut({ sock })
      for (let left = sock - 1; left > 0; left -= 1) {
        shop.credit(id, 0)
        const { discount, reduction } = getCurrent(shop.get(id)).quote.lines[0]!
        expect(reduction).toBe(discount)
      }
    }
  })

  test('keeps the free shipping of a promotion', () => {
    const shop = new SockShop(['SHIP'])
    const { id } = shop.checkOut({ sock: 1 })
    shop.edit(id, { sock: 2 })
    expect(shop.get(id)).toMatchObject({ total: 2_000, quote: { promotions: [{ code: 'SHIP' }] } })
  })
})

test('an order by staff gets no promotion, not even by its code', () => {
  const shop = new SockShop(['SOCKS'])
  expect(shop.get(shop.create({ sock: 3 })).total).toBe(3_690)
  expect(() => shop.create({ sock: 3 }, { discountCode: 'SOCKS' })).toThrow('only at the checkout')
})

describe('a gift', () => {
  test('is credited with the last paid unit if it has not shipped', () => {
    const { shop, id } = buy({ jacket: 2 })
    shop.credit(id, 0)
    expect(shop.describe(id)).toEqual(['1 × jacket at 15000', 'gift mug'])
    shop.credit(id, 0)
    expect([shop.describe(id), shop.stock('mug')]).toEqual([[], 10])
  })

  test('is credited with the return of the last paid unit if only that unit has shipped', () => {
    const { shop, id } = buy({ jacket: 1 })
    const lines = [{ line: 0, quantity: 1 }]
    shop.change(id, { to: 'shipped', lines }, { to: 'credited', lines, isReturn: true, awaitsReturn: true })
    expect([listUnshippedLines(shop.get(id)), shop.stock('mug')]).toEqual([[], 10])
    expect(publishHistory(shop.get(id)).findLast(({ awaited }) => awaited)!.awaited).toEqual(lines)
  })

  test('that has not shipped is restocked even if the returned paid unit is not', () => {
    const { shop, id } = buy({ jacket: 1 })
    const lines = [{ line: 0, quantity: 1 }]
    shop.change(id, { to: 'shipped', lines }, { to: 'refunded', lines, isReturn: true, restock: false })
    expect(shop.stock('mug')).toBe(10)
  })

  describe('that has not shipped when the last paid unit is exchanged', () => {
    function shipJacket() {
      const { shop, id } = buy({ jacket: 1 })
      return { shop, id: shop.change(id, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] }) }
    }
    const listUnshipped = (shop: SockShop, id: OrderId) =>
      listUnshippedLines(shop.get(id)).map(({ title, isGift }) => (isGift ? `gift ${title}` : title))

    test.for(['jacket', 'wool'])('ships with the %s, and stays out of stock', (item) => {
      const { shop, id } = shipJacket()
      const exchange = shop.exchange(id, { [item]: 1 })
      expect(shop.describe(exchange)).toEqual([expect.stringContaining(item), 'gift mug'])
      expect(listUnshippedLines(shop.get(exchange))).toHaveLength(2)
      expect(shop.describe(id)).toEqual([])
      expect(shop.stock('mug')).toBe(9)
    })

    test.for(['sold out', 'deleted'])('ships with the exchange although its variant is %s', (state) => {
      const { shop, id } = shipJacket()
      const [gift] = listUnshipped(shop, id)
      if (state === 'deleted')
        shop.run({ kind: 'catalog.write', changes: [{ op: 'delete', handle: handle('mug') }], by: 'test' })
      else shop.run({ kind: 'stock.update', changes: [{ variant: variantId('mug'), quantity: 0 }] })
      expect(listUnshipped(shop, shop.exchange(id, { jacket: 1 }))[1]).toBe(gift)
    })

    test('is to ship with its order again if the exchange is undone', () => {
      const { shop, id } = shipJacket()
      const before = listUnshipped(shop, id)
      shop.change(shop.exchange(id, { jacket: 1 }), { to: 'cancelled', voidsReturn: true })
      expect(listUnshipped(shop, id)).toEqual(before)
      expect(shop.stock('mug')).toBe(9)
    })

    describe('and the return is voided', () => {
      function exchangeJacket() {
        const { shop, id } = shipJacket()
        const exchange = shop.exchange(id, { jacket: 1 })
        const entry = listExchanges(shop.get(id))[0]!.entry
        const voidReturn = () => shop.change(id, { to: 'voided', entry })
        /** Returns how many gifts each order has yet to ship. */
        const count = (...ids: OrderId[]) =>
          ids.map((one) => listUnshippedLines(shop.get(one)).filter(({ isGift }) => isGift).length)
        return { shop, id, exchange, voidReturn, count }
      }

      test('goes back to its order although it is sold out, and stays there if the exchange is canceled', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.run({ kind: 'stock.update', changes: [{ variant: variantId('mug'), quantity: 0 }] })
        voidReturn()
        expect([...count(id, exchange), shop.stock('mug'), shop.balance(exchange)]).toEqual([1, 0, 0, 15_000])
        shop.change(exchange, 'cancelled')
        expect([...count(id, exchange), shop.stock('mug')]).toEqual([1, 0, 0])
      })

      test('does not ship again if it has left with the exchange', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.change(exchange, 'shipped')
        voidReturn()
        expect([...count(id, exchange), shop.stock('mug'), shop.balance(id)]).toEqual([0, 0, 9, 0])
        expect(shop.get(id).status).toBe('shipped')
      })

      test('comes back from an exchange of the exchange', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.change(exchange, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
        const second = shop.exchange(exchange, { jacket: 1 })
        expect(count(id, exchange, second)).toEqual([0, 0, 1])
        voidReturn()
        expect([...count(id, exchange, second), shop.stock('mug')]).toEqual([1, 0, 0, 9])
      })

      test('comes back from an edited exchange, and moves to the next exchange', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.edit(exchange, { wool: 1, mug: 1 })
        expect(count(id, exchange)).toEqual([0, 1])
        voidReturn()
        const second = shop.exchange(id, { jacket: 1 })
        expect([...count(id, exchange, second), shop.stock('mug')]).toEqual([0, 0, 1, 9])
      })

      test.for(['cancelled', 'refunded'] as const)(
        'goes to the first exchange if a second one is %s',
        (to) => {
          const { shop, id, exchange, voidReturn, count } = exchangeJacket()
          voidReturn()
          const second = shop.exchange(id, { jacket: 1 })
          if (to === 'cancelled') shop.change(second, to)
          else shop.credit(second, 0)
          expect([...count(id, exchange, second), shop.stock('mug')]).toEqual([0, 1, 0, 9])
        },
      )

      test('goes back to its order if the exchange’s parcel has not left after all, and is canceled', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.change(exchange, 'shipped')
        voidReturn()
        shop.change(exchange, { to: 'shipment-cancelled', shipmentNumber: 1 }, 'cancelled')
        expect([...count(id, exchange), shop.stock('mug')]).toEqual([1, 0, 9])
        shop.change(exchange, 'reopened')
        expect([...count(id, exchange), shop.stock('mug')]).toEqual([1, 0, 9])
      })

      test('goes to no other order if staff credit only the gift', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        voidReturn()
        shop.change(id, { to: 'credited', lines: [{ line: 1, quantity: 1 }] })
        expect([...count(id, exchange), shop.stock('mug')]).toEqual([0, 0, 10])
      })

      test('stays with its order if a canceled exchange is reopened', () => {
        const { shop, id, exchange, voidReturn, count } = exchangeJacket()
        shop.change(exchange, 'cancelled')
        voidReturn()
        shop.change(exchange, 'reopened')
        expect([...count(id, exchange), shop.stock('mug')]).toEqual([1, 0, 9])
      })
    })

    test('is not awaited back with the exchanged unit', () => {
      const { shop, id } = shipJacket()
      const lines = [{ line: 0, quantity: 1 }]
      shop.create({ jacket: 1 }, { exchange: { order: id, lines } })
      expect(listAwaitedReturns(shop.get(id))).toMatchObject([{ lines }])
      expect(shop.stock('mug')).toBe(9)
    })
  })

  test('stays with its order if an exchange leaves paid units there', () => {
    const { shop, id } = buy({ jacket: 2 })
    const exchange = shop.exchange(shop.change(id, { to: 'shipped', lines: [{ line: 0, quantity: 2 }] }), {
      jacket: 1,
    })
    expect(shop.describe(exchange)).toEqual(['1 × jacket at 15000'])
    expect(listUnshippedLines(shop.get(id))).toMatchObject([{ isGift: true }])
  })

  test.for([
    ['the last paid unit', { to: 'refunded', lines: [{ line: 0, quantity: 1 }] }, 1],
    ['the whole total as an amount', { to: 'refunded', amount: 15_000 }, 1],
    ['a part of the total', { to: 'refunded', amount: 500 }, 0],
  ] satisfies [string, OrderChange, number][])(
    'is named before a refund if it will not ship: %s',
    ([, change, count]) => {
      const { shop, id } = buy({ jacket: 1 })
      expect(listDroppedGifts(shop.get(id), change)).toHaveLength(count)
    },
  )

  test('stays with the customer once it has shipped', () => {
    const { shop, id } = ship({ jacket: 1 })
    shop.credit(id, 0)
    expect([shop.describe(id), shop.stock('mug')]).toEqual([['gift mug'], 9])
  })

  test('can’t be all that an edit leaves', () => {
    const { shop, id } = buy({ jacket: 1 })
    expect(() => shop.edit(id, { mug: 1 })).toThrow('can’t ship alone')
  })

  test('is a single unit, so that units which an edit adds to its line cost the catalog’s price', () => {
    const { shop, id } = buy({ jacket: 1 })
    shop.edit(id, {}, { lines: toLines({ jacket: 1, mug: 3 }).map((one, line) => ({ ...one, line })) })
    expect(shop.describe(id)).toEqual(['1 × jacket at 15000', 'gift mug', '2 × mug at 1200'])
  })

  test('does not make another product free that takes its line', () => {
    const { shop, id } = buy({ jacket: 1 })
    shop.edit(id, {}, { lines: toLines({ jacket: 1, wool: 1 }).map((one, line) => ({ ...one, line })) })
    expect(shop.balance(id)).toBe(2_000)
  })

  test('that an edit has removed comes back with the next edit, as a single unit', () => {
    const { shop, id } = buy({ jacket: 1 })
    shop.edit(id, { jacket: 1 })
    expect(shop.stock('mug')).toBe(10)
    shop.edit(id, { jacket: 1, mug: 2 })
    expect(shop.describe(id)).toEqual(['1 × jacket at 15000', 'gift mug', '1 × mug at 1200'])
  })

  test('does not pass a code to added units of its variant that the code does not cover', () => {
    const shop = new SockShop(['GIFT'])
    shop.putDiscount('HALF', { value: { type: 'percent', percent: '50' }, collections: ['socks'] })
    const { id } = shop.checkOut({ jacket: 1, sock: 1 }, { discountCode: 'HALF' })
    shop.edit(shop.change(id, 'paid'), { jacket: 1, sock: 1, mug: 2 })
    expect(shop.balance(id)).toBe(1_200)
  })
})

describe('a switch between delivery and pickup', () => {
  const parcel = { ...exportingSettings.shippingRates[0]!, price: 690, freeFrom: null }
  const shippingRates = [parcel, { ...parcel, name: 'Pickup', price: 0, pickup: { instructions: '' } }]
  const taxRates = exportingSettings.taxRates.map((rate) =>
    rate.country === 'CH' ? { ...rate, deductsHomeTax: true } : rate,
  )
  const swiss = { ...buyerContact, country: 'CH', postalCode: '8001' }

  /** Switches an order of 3 socks to a pickup and back, and returns its three totals. */
  function switchTwice(shop: SockShop, contact = buyerContact): number[] {
    const { id, total } = shop.checkOut({ sock: 3 }, {}, contact)
    const totals = ['Pickup', parcel.name].map((shippingMethod) => {
      shop.edit(id, { sock: 3 }, { shippingMethod })
      return getCurrent(shop.get(id)).quote.total
    })
    return [total, ...totals]
  }

  test('and back restores the free shipping of a promotion', () => {
    expect(switchTwice(new SockShop(['SHIP'], { shippingRates }))).toEqual([3_000, 3_000, 3_000])
  })

  test('keeps one of 3 exported socks free, although the shop’s tax changes their price', () => {
    const shop = new SockShop(['SOCKS'], { shippingRates, taxRates })
    expect(switchTwice(shop, swiss)).toEqual([1_680 + 690, 2_000, 1_680 + 690])
  })

  test('keeps the amount of a promotion that takes off a fixed amount', () => {
    const shop = new SockShop([], { shippingRates, taxRates })
    shop.promote('OFF', { value: { type: 'amount', amount: 500 } })
    expect(switchTwice(shop, swiss)).toEqual([2_020 + 690, 2_500, 2_020 + 690])
  })
})

test('an edit can’t leave a gift as the only item of a parcel', () => {
  const shop = new SockShop(['GIFT'])
  shop.editProduct('book', { variants: [{ id: variantId('book'), requiresShipping: false }] })
  const { id } = shop.checkOut({ jacket: 1, book: 1 })
  expect(() => shop.edit(id, { book: 1, mug: 1 })).toThrow('can’t ship alone')
})
