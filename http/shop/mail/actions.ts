import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { pathId } from '#http/core/routes/input.ts'
import { redactOrderLinks } from '#http/shop/orders/order-links.ts'
import type { ShopEvent } from '#node/api.ts'
import { audiences, type Audience, type Mail } from '#node/shop/mail/mail.ts'
import { forbidden } from '#util/errors.ts'

/** Whether an email goes to the customer or to the merchant. */
export const audienceField = z.enum(audiences)
/** An event id in a path or a query. */
export const eventIdField = z.string().regex(/^[1-9]\d{0,14}$/, 'the `id` of an event')

/** A preview of an email, rendered with the shop's current settings and branding. */
export type Preview = { readonly event: ShopEvent; readonly audience: Audience; readonly mail: Mail }

/**
 * Returns the event and the audience in the request path.
 * @throws `not-found` if either is malformed
 */
export function pathMail(context: Context): [event: number, audience: Audience] {
  return [
    pathId(context, 'event', (raw) => Number(eventIdField.parse(raw)), 'email'),
    pathId(context, 'audience', (raw) => audienceField.parse(raw), 'email'),
  ]
}

/**
 * Returns whether a staff member may read an email's body. Emails about accounts and subscribers need the
 * `system` permission: the former may contain a password reset link, and the latter the link that confirms a
 * subscription.
 */
export function mayReadMail(staff: Staff, { type }: Pick<ShopEvent, 'type'>): boolean {
  return !/^(account|subscriber)\./.test(type) || hasPermission(staff, 'system')
}

/**
 * Renders the email that the request path names.
 * @throws `not-found`, `forbidden` or `no-primary`
 */
export async function requireMail(shop: AppContext, context: Context, staff: Staff): Promise<Preview> {
  const preview = await shop.node.mail.previews.get(...pathMail(context))
  if (!mayReadMail(staff, preview.event)) throw forbidden('only an owner may read an email about an account')
  // Redact the email's order links unless the staff member may change orders. Such a link grants access to
  // the order, and would still work after the reader's API key was revoked. Staff who may change orders see
  // the links, because they could have them emailed to any address anyway.
  if (hasPermission(staff, 'orders:write')) return preview
  const { text, html } = preview.mail
  return { ...preview, mail: { ...preview.mail, text: redactOrderLinks(text), html: redactOrderLinks(html) } }
}

/** Returns an email's HTML with its inline attachments as data URLs, so that a browser can show it. */
export function inlineAttachments({ html, attachments }: Mail): string {
  return attachments.reduce((text, { cid, contentType, content }) => {
    const url = `data:${contentType};base64,${content.toBase64()}`
    return text.replaceAll(`"cid:${cid}"`, `"${url}"`)
  }, html)
}
