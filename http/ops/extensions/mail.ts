/** Implements `shop.mail`: determines which sending limit applies to an extension's email, and queues it. */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { getLocaleToStore, inLanguage } from '#http/core/languages.ts'
import { check } from '#http/core/routes/input.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { queuedMailSchema } from '#node/shop/mail/queued.ts'
import { isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { toComparableEmail } from '#util/email.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { noPrimary } from '#util/timing.ts'

const { subject, text, links } = queuedMailSchema.shape
const linkSchema = z.strictObject({
  label: links.element.shape.label,
  href: z
    .string()
    .max(2_200)
    .regex(/^(\/|https?:\/\/)\S*$/),
})
const mailSchema = z.strictObject({
  key: z.string().min(1),
  to: z.string().nullable(),
  subject,
  text,
  links: z.array(linkSchema).max(50).default([]),
  order: z.string().optional(),
})

/**
 * Returns the order with the id `given`, or null if the id is malformed or unknown.
 * @throws `no-primary`
 */
export async function findOrder({ node }: AppContext, given: unknown): Promise<OrderRecord | null> {
  const id = orderIdSchema.safeParse(given).data
  const found = id === undefined ? null : await node.orders.get(id).catch(ignoreNotFound)
  // Refuse the order if it may be outdated, because no majority of the cluster has confirmed the read. With
  // outdated data, an extension could miss a payment, or grant access to something that was refunded.
  if (found?.stale) throw noPrimary('no quorum confirmed the order')
  return found?.order ?? null
}

function isBuyer(to: string, order: OrderRecord | null): boolean {
  if (order === null || !isPaidOrShipped(order)) return false
  return toComparableEmail(order.contact?.email ?? '') === toComparableEmail(to)
}

/**
 * Queues an email of the extension `name`. Returns false if it can't be sent. If a visitor's request to a
 * public route causes the email, `client` is that visitor's id, for the sending limit.
 */
export async function queueMail(shop: AppContext, name: string, given: unknown, client?: string) {
  const { key, order: id, ...mail } = check(mailSchema, given, 'mail')
  // Return false for an invalid address instead of throwing. An order's address may be any text, and an event
  // handler that throws is retried for days.
  const to = emailField.safeParse(mail.to).data
  if (to === undefined || shop.node.isCopy() || !shop.node.mail.isOn()) return false
  const order = client === undefined ? await findOrder(shop, id) : null
  const localized = order === null ? shop : inLanguage(shop, order.locale)
  const cause = client !== undefined ? 'visitor' : isBuyer(to, order) ? 'purchase' : 'shop'
  const absolute = mail.links.map(({ label, href }) => ({
    label,
    url: href.startsWith('/') ? shop.shopUrl + localized.i18n.toPath(href) : href,
  }))
  await shop.node.mail.queue(`${name} ${key}`, {
    ...mail,
    to,
    links: absolute,
    cause,
    client,
    locale: getLocaleToStore(localized),
  })
  return true
}
