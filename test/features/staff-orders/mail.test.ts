/** Each action of staff sends the customer one email, with the documents that the action has issued. */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, Sku } from '#util/ids.ts'

/** Starts a shop that issues invoices, with a shopper's order of two shirts. */
async function startWithOrder() {
  const app = await mailingShop()
  const { catalog, orders, staffOrders, invoices } = app.node
  await configure(app.node, { seller: exportingSettings.seller })
  const { id } = await order(app)
  const toLine = (sku: string, quantity: number) => ({
    variant: catalog.variantsBySku(sku as Sku, 1)[0]!.id,
    quantity,
  })
  let readCount = 1
  /** Returns the emails since the last call, each as its subject followed by the names of its documents. */
  const readNew = async (): Promise<string[][]> => {
    const mails = (await readMails(app)).slice(readCount)
    readCount += mails.length
    return mails.map(({ subject, documents = [] }) => [subject, ...documents.map(({ filename }) => filename)])
  }
  return {
    app,
    id,
    invoices,
    readNew,
    change: (to: OrderChange['to'], more: Partial<OrderChange> = {}, target: OrderId = id) =>
      orders.change(target, { to, reference: randomUUID(), ...more }),
    addLamp: () =>
      staffOrders.edit(
        { lines: [toLine('SHIRT-S', 2), toLine('LAMP', 1)], edit: { order: id, revision: 3 } },
        'Zoë',
      ),
    exchangeShirt: () =>
      staffOrders.create(
        { lines: [toLine('SHIRT-S', 1)], exchange: { order: id, lines: [{ line: 0, quantity: 1 }] } },
        randomUUID(),
        'Zoë',
      ),
  }
}

const subject = (text: string): unknown => expect.stringContaining(text)
const invoice = subject('INV-')
const creditNote = subject('CN-')

test('an order with an edit, an exchange and a refund sends one email for each change, with every document once', async () => {
  const { app, readNew, change, addLamp, exchangeShirt, invoices } = await startWithOrder()
  await change('paid')
  expect(new Set(await readNew())).toEqual(new Set([[subject('ayment')], [subject('Invoice'), invoice]]))
  await addLamp()
  expect(await readNew()).toEqual([[subject('was changed'), invoice, creditNote]])
  await change('paid')
  await change('shipped')
  expect(await readNew()).toEqual([[subject('ayment')], [subject('on the way')]])
  await exchangeShirt()
  expect(await readNew()).toEqual([[subject('onfirm'), invoice, creditNote]])
  await change('refunded', { amount: 500 })
  expect(await readNew()).toEqual([[subject('efund'), creditNote]])

  const mails = await readMails(app)
  expect(mails).toHaveLength(8)
  const attached = mails.flatMap(({ documents = [] }) => documents.map(({ filename }) => filename))
  const { items } = await invoices.list({ limit: 100 })
  expect(attached).toHaveLength(items.length)
  for (const { number } of items) expect(attached).toContainEqual(subject(number))
})

test('undoing an exchange sends one email, which describes both orders', async () => {
  const { app, readNew, change, exchangeShirt } = await startWithOrder()
  await change('paid')
  await change('shipped')
  const exchange = await exchangeShirt()
  await readNew()
  await change('cancelled', { voidsReturn: true }, exchange.id)
  expect(await readNew()).toEqual([[subject('has been canceled'), invoice, creditNote, creditNote]])
  const { text } = (await readMails(app)).at(-1)!
  expect(text).toContain('The exchange is undone')
  expect(text).toContain('they are part of this order again')
})

test('canceling, reopening and refunding a paid order send one email each', async () => {
  const { readNew, change } = await startWithOrder()
  await change('paid')
  await readNew()
  await change('cancelled')
  await change('reopened')
  await change('refunded')
  expect(await readNew()).toEqual([
    [subject('has been canceled'), creditNote],
    [subject('open again'), invoice],
    [subject('efund'), creditNote],
  ])
})

test('the documents of an action are sent even if the action has no email of its own', async () => {
  const { readNew, change } = await startWithOrder()
  await change('paid')
  await change('shipped')
  await change('refunded', { amount: 500, reference: 'mistake' })
  await readNew()
  await change('refund-voided', { reference: 'mistake' })
  expect(await readNew()).toEqual([[subject('Invoice'), invoice, creditNote]])
})
