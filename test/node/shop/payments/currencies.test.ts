/** Payments, refunds and disputes in further currencies, at fakes of the providers. */

import { describe, expect, test } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { forints, zloty, francs } from '#test/fixtures/currencies.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { connectMollie } from '#test/fixtures/mollie.ts'
import { errorResponse } from '#test/fixtures/stripe/account.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import { GatewayShop } from './gateway-shop.ts'

const yen = { code: 'JPY', rate: '160', step: 10, less: 0, bookRate: '155' }
const kronur = { code: 'ISK', rate: '145', step: 10, less: 0, bookRate: '140' }
const dinars = { code: 'KWD', rate: '0.33', step: 10, less: 0, bookRate: '0.32' }
const oneLamp = { lines: [{ line: 0, quantity: 1 }] }
const account = { holder: 'Loom', iban: 'PL61109010140000071219812874', bic: '', bank: '' }

/** Starts a shop with an order of two lamps in a further currency. In złoty, each costs 44.99. */
async function start(currency = zloty, shop = new GatewayShop()): Promise<GatewayShop> {
  await shop.start()
  await shop.cluster.run(shop.node.api.currency.put(currency))
  shop.id = await shop.place({ currency: currency.code })
  return shop
}

const listOffered = ({ node }: GatewayShop, currency: string, total?: number): string[] =>
  node.api.gateways.listOffered({ currency, total }).map(({ id }) => id)

test('a jacket in złoty is refunded once, although the primary dies during its refund', async () => {
  const shop = await new GatewayShop().start({ hasOwnVoters: true })
  const { cluster, node } = shop
  const shippingRates = [
    { ...exportingSettings.shippingRates[0]!, countries: ['PL'], price: 1_290, freeFrom: null },
  ]
  await cluster.run(node.api.quotes.configure({ ...initialCheckoutSettings, country: 'DE', shippingRates }))
  await cluster.run(node.api.currency.put(zloty))
  const customer = new Customer(cluster, 1)
  await customer.setPrice('LAMP', 15_000)
  await customer.add()
  shop.id = (await customer.place('key', { currency: 'PLN', contact: { country: 'PL' } })).order.id
  await shop.pay()
  expect(shop.account.sessions).toMatchObject([{ amount_total: 71_798, currency: 'pln' }])
  shop.lose = ({ method }) =>
    shop.account.refunds.length > 0 ? 'request' : method === 'POST' ? 'response' : null
  await shop.refund('jacket', oneLamp)
  await shop.waitFor(() => shop.account.refunds.length === 1)
  cluster.primary!.kill()
  shop.account.expireKeys()
  shop.lose = () => null
  await shop.refund('jacket', oneLamp)
  await shop.settle()
  expect(shop.account.refunds).toMatchObject([{ amount: 66_099, currency: 'pln' }])
  expect(shop.steps).toEqual(['paid 71798', 'refund-requested 66099', 'refunded 66099'])
})

test.for([
  { code: 'HUF', currency: forints, lamp: 4_090, atStripe: 409_000 },
  { code: 'JPY', currency: yen, lamp: 1_600, atStripe: 1_600 },
  { code: 'ISK', currency: kronur, lamp: 1_450, atStripe: 145_000 },
  { code: 'KWD', currency: dinars, lamp: 3_300, atStripe: 3_300 },
])(
  '$lamp in $code is $atStripe in Stripe’s payments, refunds and disputes',
  async ({ currency, lamp, atStripe }) => {
    const shop = await start(currency)
    const payment = await shop.pay()
    await shop.refund('a', oneLamp)
    await shop.settle()
    expect(shop.providers.stripe.readBooks()).toEqual({ payments: [2 * atStripe], refunds: [atStripe] })
    shop.account.dispute(payment, 'lost', atStripe)
    await shop.deliverAll('stripe')
    expect(getLedger(shop.order)).toMatchObject({ paid: 2 * lamp, refunded: 2 * lamp, balance: lamp })
  },
)

test.for([
  { code: 'PLN', currency: zloty, lamp: 4_499, value: '44.99' },
  { code: 'HUF', currency: forints, lamp: 4_090, value: '4090' },
])(
  '$lamp in $code is $value in PayPal’s refunds, and a chargeback is in $code too',
  async ({ code, currency, lamp, value }) => {
    const shop = await start(currency)
    const url = await shop.payAt('paypal')
    await shop.refund('a', oneLamp)
    await shop.settle()
    expect(shop.paypal.account.getOrder(url).refunds).toMatchObject([
      { amount: { currency_code: code, value } },
    ])
    shop.providers.paypal.chargeBack(url, Math.round(Number(value) * 100))
    await shop.deliverAll('paypal')
    expect(getLedger(shop.order)).toMatchObject({ paid: 2 * lamp, refunded: 2 * lamp, balance: lamp })
  },
)

describe('which gateways are offered', () => {
  test('depends on the currencies that they declare, and on their minimum in that currency', async () => {
    const shop = await start()
    expect(listOffered(shop, 'USD')).toEqual(['stripe', 'paypal', 'mollie'])
    expect(listOffered(shop, 'PLN', 200)).toEqual(['stripe', 'paypal'])
    expect(listOffered(shop, 'PLN', 199)).toEqual(['paypal'])
    expect(listOffered(shop, 'RON')).toEqual(['stripe'])
    expect(listOffered(shop, 'BRL')).toEqual(['stripe'])
    expect(listOffered(shop, 'IRR')).toEqual([])
  })

  test('a gateway that declares no currencies is never asked for a payment in złoty', async () => {
    const shop = await start()
    await expect(shop.open('mollie')).rejects.toMatchObject({ data: { failure: 'currency' } })
    expect(shop.mollie.account.payments).toEqual([])
  })

  test('a gateway whose account refuses a further currency stays offered in the others', async () => {
    const shop = await start(dinars)
    shop.account.intercept = ({ body }) =>
      body.includes('=kwd') ? errorResponse(400, '', 'Invalid currency: kwd.') : undefined
    await expect(shop.open('stripe')).rejects.toMatchObject({ data: { failure: 'currency' } })
    expect(listOffered(shop, 'KWD')).toEqual([])
    expect(listOffered(shop, 'USD')).toContain('stripe')
  })
})

describe('an amount that a provider reports in another currency than the order’s', () => {
  test('is listed as an unmatched payment in its own currency, and leaves the order unpaid', async () => {
    const shop = await start()
    const session = shop.account.getSession(await shop.open('stripe'))
    session.currency = 'jpy'
    shop.account.pay(session.id)
    await shop.deliverAll('stripe')
    await shop.settle()
    expect(getLedger(shop.order)).toMatchObject({ paid: 0, balance: 8_998 })
    expect((await shop.status()).backlog?.unmatchedPayments).toMatchObject([
      { order: shop.id, amount: 8_998, currency: 'JPY' },
    ])
  })

  test('is not captured', async () => {
    const shop = await start()
    const url = await shop.open('paypal')
    shop.paypal.account.getOrder(url).unit.amount.currency_code = 'USD'
    shop.providers.paypal.pay(url)
    await shop.deliverAll('paypal')
    await shop.settle()
    expect(shop.providers.paypal.readBooks().payments).toEqual([])
    expect(shop.order.status).toBe('placed')
  })

  test('is not booked as a refund, and staff are told', async () => {
    const shop = await start()
    shop.account.refundInDashboard(await shop.pay(), 1_000)
    shop.account.refunds[0]!.currency = 'usd'
    await expect(shop.deliver(shop.account.events.at(-1)!)).rejects.toThrow('another currency')
    expect(getLedger(shop.order).refunded).toBe(0)
    expect(await shop.listProblems()).toMatchObject([{ failure: 'defect' }])
  })

  test('makes a dispute unclear, which holds the order and books nothing', async () => {
    const shop = await start()
    shop.account.dispute(await shop.pay(), 'lost')
    shop.account.disputes[0]!.currency = 'usd'
    await shop.deliverAll('stripe')
    expect(shop.order.holds).toEqual(['disputed'])
    expect(getLedger(shop.order).refunded).toBe(0)
    expect((await shop.status()).backlog?.unclearPayments).toMatchObject([{ amount: 8_998, currency: 'PLN' }])
  })

  test('gets no payment page if a gateway declares a currency, and then ignores it', async () => {
    const shop = new GatewayShop()
    const { port } = connectMollie()
    shop.others = [{ ...port, definition: { ...port.definition, currencies: ['PLN'] } }]
    await start(zloty, shop)
    await expect(shop.open('mollie')).rejects.toThrow('another currency')
  })
})

describe('a bank transfer in a further currency', () => {
  async function startWithTransfers(main: object) {
    const shop = await start()
    const { payments, currency } = shop.node.api
    const bankTransfer = { enabled: true, instructions: 'Thank you', ...main }
    await shop.cluster.run(
      payments.configure({ bankTransfer, onDelivery: { enabled: true, instructions: '' } }, null),
    )
    const listWays = () => payments.listWays({ ...shop.order, paymentMethod: 'bank-transfer' })
    const addAccount = () => shop.cluster.run(currency.put({ code: 'PLN', account }))
    return { payments, listWays, addAccount }
  }

  test('is offered only with that currency’s account, and never shows the main account', async () => {
    const main = { account: { ...account, iban: 'DE02120300000000202051' } }
    const { payments, listWays, addAccount } = await startWithTransfers(main)
    expect(payments.listMethods({ currency: 'PLN' })).toEqual(['online', 'on-delivery'])
    expect(listWays()).toMatchObject([{ method: 'online' }])
    await addAccount()
    expect(payments.listMethods({ currency: 'PLN' })).toContain('bank-transfer')
    expect(listWays()[0]).toMatchObject({ amount: 8_998, account, instructions: 'Thank you' })
  })

  test('leaves out instructions that stand in for the main account', async () => {
    const { listWays, addAccount } = await startWithTransfers({ instructions: 'Routing number 021000021' })
    await addAccount()
    expect(listWays()[0]).toMatchObject({ account, instructions: '' })
  })
})

test('a further currency is collected on delivery only in the countries that use it', async () => {
  const { cluster, node } = await new GatewayShop().start()
  const { currency, payments } = node.api
  for (const one of [forints, francs]) await cluster.run(currency.put(one))
  const enable = (more: object) => {
    const { value } = payments.settings()
    return cluster.run(
      payments.configure({ ...value, onDelivery: { ...value.onDelivery, enabled: true, ...more } }, null),
    )
  }
  const listServed = (code: string) =>
    [undefined, 'DE', 'HU', 'CH', 'LI'].filter((country) =>
      payments.listMethods({ currency: code, ...(country && { country }) }).includes('on-delivery'),
    )
  await enable({})
  expect(listServed('HUF')).toEqual([undefined, 'HU'])
  expect(listServed('CHF')).toEqual([undefined, 'CH', 'LI'])
  expect(listServed(currency.get().code)).toHaveLength(5)
  await enable({ countries: ['DE', 'LI'] })
  expect(listServed('HUF')).toEqual([])
  expect(listServed('CHF')).toEqual([undefined, 'LI'])
})
