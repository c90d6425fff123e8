/** What pages, emails and the export say is due, how an order was paid, and where its refunds go. */

import { parse } from 'csv-parse/sync'
import { describe, expect, test, vi } from 'vitest'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { followLink, type TestNode } from '#test/fixtures/shop.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'
import {
  callAdmin,
  contact,
  euros,
  issue,
  openCheckout,
  readBalance,
  startCardShop,
  toWords,
} from './card-shop.ts'

/** Orders six books for 120.00 in a shop with Stripe and PayPal. A gift card pays `byCard` of that. */
async function buy(byCard: number, paymentMethod: string) {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  const { app } = await startCardShop({ gateways: [stripe.gateway, connectPayPal().port] })
  const card = await issue(app, byCard || 1)
  const shopper = await openCheckout(app, { BOOK: 6 })
  if (byCard > 0) await shopper.send('/checkout', { ...contact, code: card.code, step: 'apply' })
  const checkout = toWords(shopper)
  await shopper.send('/checkout', { ...contact, paymentMethod })
  const id = /o\w{32}/.exec(shopper.path)![0] as OrderId
  const path = `/orders/${id}`
  const read = async (page = path) => toWords(await shopper.open(page))
  const staff = async (action: string, json: object) => {
    const { status, text } = await callAdmin(app, `orders/${id}/${action}`, json)
    expect(status, text).toBeLessThan(300)
  }
  const transfer = (amount: number) => staff('payments', { reference: 'bank', amount: euros(amount) })
  async function payOnline() {
    await shopper.open(`${path}/pay?gateway=stripe`)
    stripe.account.pay(stripe.account.sessions.at(-1)!.url!)
    await expect.poll(async () => (await app.node.orders.get(id)).order.status).toBe('paid')
  }
  /** Returns the payment method on the shopper's page, in the admin and in the export. */
  async function readMethods() {
    const admin = await (await AdminClient.at(app)).get(`/admin/orders/${id}`)
    const [row] = parse<Record<string, string>>((await callAdmin(app, 'orders/export?format=csv')).text, {
      columns: true,
      bom: true,
    })
    return [
      /Payment method<\/h2>\s*<p>([^<]*)/.exec((await shopper.open(path)).text)?.[1],
      /Payment method: <strong>([^<]*)/.exec(admin.text)?.[1],
      ['Payment method', 'Paid by gift card', 'Refunded to gift card'].map((name) => row![name]).join(' '),
    ]
  }
  const cardName = `Gift card …${card.code.slice(-4)}`
  return { app, id, path, card, cardName, shopper, checkout, read, staff, transfer, payOnline, readMethods }
}

/** Returns the words of the latest email that is more than an invoice. */
async function readLastMail(app: TestNode): Promise<string> {
  const mails = await readMails(app)
  return mails.findLast(({ subject }) => !subject.startsWith('Invoice'))!.text.replaceAll(/:?\s+/g, ' ')
}

describe('how an order was paid', () => {
  test('an order by bank transfer that is paid online names the provider', async () => {
    const { payOnline, readMethods } = await buy(0, 'bank-transfer')
    expect(await readMethods()).toEqual(['Bank transfer', 'Bank transfer', 'bank-transfer 0.00 0.00'])
    await payOnline()
    expect(await readMethods()).toEqual(['Card', 'Stripe', 'online 0.00 0.00'])
  })

  test('each means of a split payment is named, unless its payment is voided', async () => {
    const { transfer, payOnline, read, readMethods, staff } = await buy(2_000, 'bank-transfer')
    await transfer(3_000)
    expect(await read()).toContain('€20.00 Paid: Other payment method €30.00')
    await payOnline()
    expect(await readMethods()).toEqual([
      'Gift card, Bank transfer, Card',
      'Gift card, Bank transfer, Stripe',
      'online 20.00 0.00',
    ])
    await staff('payments/void', { reference: 'bank' })
    await payOnline()
    expect((await readMethods())[1]).toBe('Gift card, Stripe')
  })

  test('a canceled order keeps its card and its method', async () => {
    const { app, shopper, path, readMethods } = await buy(2_000, 'bank-transfer')
    expect(await readLastMail(app)).toContain('Payment method Gift card, Bank transfer')
    await shopper.post(`${path}/cancel`, {})
    const both = 'Gift card, Bank transfer'
    expect(await readMethods()).toEqual([both, both, 'bank-transfer 20.00 20.00'])
  })

  test('a method is not named if a credit leaves nothing to pay with it', async () => {
    const { staff, readMethods } = await buy(2_000, 'bank-transfer')
    await staff('credits', { reference: 'less', lines: [{ line: 0, quantity: 5 }] })
    expect(await readMethods()).toEqual(['Gift card', 'Gift card', 'bank-transfer 20.00 0.00'])
  })
})

describe('what is due', () => {
  test('every page that asks for a payment has what the card leaves', async () => {
    const { checkout, path, read } = await buy(2_000, 'online:stripe')
    expect(checkout).toContain('Order summary Amount due: €100.00')
    expect(await read('/cart')).toMatch(/€100.00 is due for your order S-000001/)
    for (const page of [path, `${path}/pay`, '/orders'])
      expect(await read(page)).toContain('Amount due: €100.00')
    expect(await read(`${path}?new=true`)).toMatch(/Your order isn’t paid yet.*Amount due: €100.00/)
  })

  test('canceling says that the card has its share back, and must be entered again', async () => {
    const { shopper, path, read, cardName } = await buy(2_000, 'online:stripe')
    for (const page of ['/cart', path]) expect(await read(page)).toContain('is refunded to that card')
    const cancelled = toWords(await shopper.post(`${path}/cancel?from=checkout`, {}))
    expect(cancelled).toMatch(new RegExp(`enter its code .* We’ve refunded: ${cardName} €20.00`))
  })

  test('the share of a closed card is neither promised, nor reported as paid out once staff keep it', async () => {
    const { app, card, read, staff, transfer } = await buy(2_000, 'bank-transfer')
    await transfer(10_000)
    await callAdmin(app, `gift-cards/${card.id}/close`, undefined, 'POST')
    await staff('cancel', {})
    const undecided = '€20.00 was paid with a gift card that has been closed'
    const [page, mail] = [await read(), await readLastMail(app)]
    expect(page).toContain(undecided)
    expect(mail).toMatch(new RegExp(`You will receive a refund of €100.00.*${undecided}`))
    expect(page + mail).not.toContain('Store credit')
    expect(page).not.toContain('Refund due')
    await staff('refunds', { reference: 'back', amount: euros(12_000), keepsClosedShares: true })
    expect(await read()).toMatch(/Closed gift card …\w+ \(not paid out\):? €20.00/)
    expect(await readLastMail(app)).toContain('We’ve refunded €100.00 for order')
  })

  test('a voided refund to a card is in no sum of the page, the export or the month', async () => {
    const { app, card, cardName, read, staff, readMethods } = await buy(12_000, 'bank-transfer')
    await staff('refunds', { reference: 'back', amount: euros(2_000) })
    expect(await read()).toContain(`Refunded: ${cardName}`)
    await staff('refunds/void', { reference: 'back' })
    expect(await read()).not.toContain(`Refunded: ${cardName}`)
    expect((await readMethods())[2]).toMatch(/ 120.00 0.00$/)
    expect(await readBalance(app, card.id)).toBe(0)
    expect((await callAdmin(app, 'month-end')).json['giftCards']).toMatchObject([
      { returned: euros(2_000), corrected: euros(-2_000), closing: euros(0) },
    ])
  })

  test('a pending order that no node can price still adds up', async () => {
    const { app, id, read } = await buy(0, 'bank-transfer')
    const { quote: _quote, history, ...placed } = (await app.node.orders.get(id)).order
    const pending = {
      status: 'pending' as const,
      number: null,
      total: 11_000,
      pendingCards: [{ amount: 2_000 }],
    }
    const order = { ...placed, ...pending, history: history.slice(0, 1) }
    vi.spyOn(app.node.orders, 'get').mockResolvedValue({ order, stale: true })
    expect(await read()).toContain(
      'Subtotal €120.00 Shipping, tax and discounts −€10.00 Total €110.00 Gift card −€20.00 Amount due €90.00',
    )
    order.pendingCards = [{ amount: 11_000 }]
    vi.spyOn(app.node.orders, 'getNew').mockResolvedValue({ order, stale: true })
    expect(await read(`/orders/${id}?new=true`)).not.toContain('shows how to pay')
  })

  test('a cancellation that was not confirmed is named for as long as the order stands', async () => {
    const { app, shopper, path, read } = await buy(2_000, 'bank-transfer')
    vi.spyOn(app.node.orders, 'cancel').mockRejectedValueOnce(noPrimary('no primary is known'))
    await shopper.post(`${path}/cancel`, {})
    const warned = shopper.path
    expect(await read(warned)).toContain('your order still stands')
    await shopper.post(`${path}/cancel`, {})
    expect(await read(warned)).not.toContain('your order still stands')
  })
})

describe('where a refund goes', () => {
  const account = 'Your bank or payment account'

  test('a surplus transfer goes back to the bank, and not to the card', async () => {
    const { app, card, transfer, read, staff } = await buy(2_000, 'bank-transfer')
    await transfer(12_000)
    expect(await read()).toContain(`You will receive a refund for this order. ${account} €20.00 `)
    expect(await readLastMail(app)).toContain(`You will receive a refund of €20.00. ${account} €20.00`)
    expect(await readLastMail(app)).not.toContain('card')
    await staff('refunds', { reference: 'back', amount: euros(2_000) })
    expect(await readBalance(app, card.id)).toBe(0)
  })

  test('a split refund is announced and reported with the parts that are booked', async () => {
    const { app, card, cardName, transfer, read, staff } = await buy(5_000, 'bank-transfer')
    await transfer(7_000)
    await staff('credits', { reference: 'less', lines: [{ line: 0, quantity: 4 }] })
    const parts = `${account} €70.00 ${cardName} €10.00`
    expect(await read()).toContain(parts)
    expect(await readLastMail(app)).toContain(parts)
    await staff('refunds', { reference: 'back', amount: euros(8_000) })
    expect(await readBalance(app, card.id)).toBe(1_000)
    expect(await readLastMail(app)).toContain(
      `We’ve refunded €80.00 for order S-000001. ${parts} It can take up to 10 days for €70.00`,
    )
    expect(await read()).toContain(`${account}: €70.00 ${cardName}: €10.00`)
    // The email about the credit may be sent only now, when a refund would be divided differently.
    const late = (await readMails(app)).find(({ text }) => text.includes('You will receive a refund'))!
    expect(late.text).not.toContain(account)
  })

  test('the order’s link shows the same parts', async () => {
    const { app, transfer } = await buy(2_000, 'bank-transfer')
    await transfer(12_000)
    const found = await followLink(
      app,
      /https:\/\/shop.example(\/orders\S+)/.exec(await readLastMail(app))![1]!,
    )
    expect(toWords(found)).toContain(`${account} €20.00`)
  })
})
