/** A merchant who settles orders with nothing but the buttons on their pages. */

import { expect } from 'vitest'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import type { TestNode } from '#test/fixtures/shop.ts'
import { readFormFields, type AdminClient } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

const tidying =
  /^(Release order|End hold|Let the customer keep|Close return|Mark as (resolved|arrived|collected))/
const refunding = /^(Record refund|Refund \S*\s?[\d.,]+$)/
const shipping = /^(Ship|Ready for pickup|Complete)/

/** The labels that two kinds of merchants press, in the order of their preference. */
const habits = {
  insists: [tidying, /^Decline request/, refunding, /^Record payment/, shipping, /^Yes, cancel order/],
  givesUp: [tidying, /^Yes, cancel order/, refunding, /^Write off/, shipping],
}
const pressesMax = 25

function listForms(page: string) {
  return [...page.matchAll(/<form[^>]*>[\s\S]*?<\/form>/g)].map(([form]) => {
    const [, button = '', label = ''] = /<button([^>]*)>([^<]*)/.exec(form) ?? []
    return {
      label: label.trim(),
      action: (/formaction="([^"]*)"/.exec(button) ?? /action="([^"]*)"/.exec(form))?.[1] ?? '',
      fields: readFormFields(form.replace('<form', '<form class="chosen"'), 'chosen'),
    }
  })
}

/** Returns the forms on an order's page, and on the pages of the withdrawals that it links to. */
async function readForms(admin: AdminClient, id: OrderId) {
  const { text } = await admin.get(`/admin/orders/${id}`)
  expect(text).not.toMatch(/undefined|NaN/)
  const forms = listForms(text)
  for (const path of new Set(text.match(/(?<=href=")\/admin\/withdrawals\/o\w+(?=")/g)))
    forms.push(...listForms((await admin.get(path)).text))
  return forms.filter(({ fields }) => fields['amount'] !== '')
}

/** Submits the form that a merchant prefers, with the amounts that it offers. Returns its label and status. */
async function press(admin: AdminClient, id: OrderId, habit: RegExp[], reference: string): Promise<string> {
  const forms = await readForms(admin, id)
  const [form] = habit.flatMap((pattern) => forms.filter(({ label }) => pattern.test(label)))
  if (form === undefined) return `none of ${forms.map(({ label }) => label).join('; ')}`
  const { status } = await admin.post(form.action, {
    ...form.fields,
    ...('reference' in form.fields && { reference }),
    ...(form.label.startsWith('Mark as arrived') && { [`store-${String(form.fields['entry'])}`]: '_main' }),
    ignoreHolds: 'true',
  })
  return `${form.label} ${status}`
}

/**
 * Presses buttons, for the newest order first, until no order has unfinished business, a hold or a balance.
 * Returns null, or else the order that can't be settled, with the buttons that were pressed for it.
 */
export async function settleOrders(
  { host }: TestNode,
  admin: AdminClient,
  ids: readonly OrderId[],
  habit: keyof typeof habits,
): Promise<string | null> {
  const { shop } = host.stores
  const isUnsettled = (id: OrderId): boolean => {
    const order = shop.orders.read(id)
    return listUnfinishedBusiness(shop, order).length > 0 || !!order.holds || getLedger(order).balance !== 0
  }
  const pressesByOrder = new Map<OrderId, string[]>()
  for (let id = ids.findLast(isUnsettled); id !== undefined; id = ids.findLast(isUnsettled)) {
    const presses = pressesByOrder.getOrInsert(id, [])
    presses.push(await press(admin, id, habits[habit], `${id} ${presses.length}`))
    if (presses.length < pressesMax && presses.at(-1)!.endsWith(' 303')) continue
    const order = shop.orders.read(id)
    return `${id} has [${listUnfinishedBusiness(shop, order).join()}] after ${presses.join(', ')}\n${JSON.stringify(order)}`
  }
  return null
}
