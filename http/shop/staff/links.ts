/**
 * The invitation and reset links with which staff choose a password. They are signed and never stored, and
 * they appear in no event, email preview or log.
 */

import { z } from 'zod'
import { defaultAdminName } from '#http/core/auth/roles.ts'
import { defineService, type AppContext, type AppRequest } from '#http/core/context.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { button, type Block, type Content } from '#http/core/ui/mail/content.ts'
import { renderHtml } from '#http/core/ui/mail/html.ts'
import { renderText } from '#http/core/ui/mail/text.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { hourMs } from '#util/durations.ts'

/** The page that a link opens. */
export const linkPath = '/admin/new-password'
/**
 * The most reset emails that a node sends to one person in an hour. A link is also valid for an hour, so a
 * person who has reached the limit still has a working link.
 */
export const resetMailsPerHourMax = 3

const claimsSchema = z.object({
  id: z.string(),
  version: z.int(),
  expiresAt: z.string(),
  /**
   * Set if the invitation was created with the admin token. The link then stops working when that token is
   * replaced.
   */
  proof: z.array(z.string()).optional(),
})
const getResetCounter = defineService(() => new WindowCounter(hourMs))

/** An invitation's link, and whether the SMTP server accepted an email with it. */
export type InvitationLink = { readonly url: string; readonly expiresAt: string; readonly emailed: boolean }

function createUrl(
  shop: AppContext,
  base: string,
  { id, version, invitation }: Person,
  expiresAt: string,
): string {
  const proof = invitation?.by === defaultAdminName ? shop.auth.staffSessions.proveAdminToken() : undefined
  return `${base}${linkPath}?token=${shop.staffTokens.sign('link', { id, version, expiresAt, proof })}`
}

/**
 * Returns the person whom a link is for, or null if the link is no longer valid. Choosing a password
 * invalidates all of the person's links.
 */
export async function findLinkedPerson(
  { staffTokens, people, auth }: AppContext,
  token: string,
): Promise<Person | null> {
  await staffTokens.catchUp(token)
  const claims = staffTokens.verify('link', claimsSchema, token)
  if (claims === null || claims.expiresAt <= people.now()) return null
  if (claims.proof !== undefined && !auth.staffSessions.isAdminTokenProof(claims.proof)) return null
  const person = people.find(claims.id)
  if (person?.version !== claims.version) return null
  if (person.passwordHash === null) return person.invitation === null ? null : person
  // Reject a reset link if the shop requires passkeys and this person has none yet. Otherwise anybody with
  // access to their mailbox could reset the password and add their own passkey.
  return people.mustEnroll(person) ? null : person
}

/** Makes one attempt to email a person, and returns whether the SMTP server accepted it. */
export async function send(
  shop: AppContext,
  { email }: Person,
  content: Omit<Content, 'title'>,
): Promise<boolean> {
  if (!shop.node.mail.isConfigured()) return false
  const { brand, theme, admin } = shop.branding
  const titled = { ...content, title: content.subject }
  const frame = { name: brand.name, footer: '', links: [] }
  const bodies = {
    text: renderText(admin, titled, frame),
    html: renderHtml(titled, frame, { theme, language: admin.languages.mail }, null),
  }
  const { subject } = content
  return await shop.node.mail.sendOnce({
    to: email,
    senderName: brand.name,
    subject,
    ...bodies,
    attachments: [],
  })
}

function linkBlocks(url: string, note: string): Block[] {
  return [button(t('Choose a password'), url), { kind: 'paragraph', text: note }]
}

/** Returns the link of a person's new invitation, and emails it if `sendEmail` is set. */
export async function deliverInvitation(
  { shop, context }: AppRequest,
  person: Person,
  sendEmail: boolean,
): Promise<InvitationLink> {
  const expiresAt = person.invitation?.expiresAt ?? shop.people.now()
  // If no admin URL is configured, build the link from the origin of the admin page that sent this request.
  // The admin may be served on its own port (`--admin-http`), and this node doesn't know under which public
  // address. Only the inviter's browser does.
  const isFromPage = context.req.header('sec-fetch-site') === 'same-origin'
  const origin = isFromPage ? URL.parse(context.req.header('origin') ?? '')?.origin : undefined
  const url = createUrl(shop, shop.hosts.adminUrl ?? origin ?? shop.shopUrl, person, expiresAt)
  const values = { shop: shop.branding.brand.name }
  const content = {
    subject: t('Your login to the admin of {shop}', values),
    intro: t('An owner of {shop} has invited you to its admin. Choose a password to log in.', values),
    blocks: linkBlocks(url, t('The link works once, and expires in 7 days.')),
  }
  return { url, expiresAt, emailed: sendEmail && (await send(shop, person, content)) }
}

/**
 * Emails a reset link if the address belongs to a person with a password. It writes nothing to the
 * replicated log.
 */
export async function sendResetLink(shop: AppContext, email: string): Promise<void> {
  const { people } = shop
  const person = people.findByEmail(email)
  const counter = getResetCounter(shop)
  if (person === null || person.passwordHash === null) return
  // Count reset emails per person and per `version` of that person's record. The version changes when a link
  // is used or invalidated, which resets the count. So links that were used or invalidated don't count toward
  // the limit.
  const key = `${person.id} ${person.version}`
  if (counter.count(key) >= resetMailsPerHourMax) return
  counter.increment(key)
  const values = { shop: shop.branding.brand.name }
  const url = createUrl(shop, shop.adminUrl, person, people.now(hourMs))
  await send(shop, person, {
    subject: t('Reset your password for the admin of {shop}', values),
    intro: t('Somebody asked to reset your password. If it wasn’t you, ignore this email.'),
    blocks: people.mustEnroll(person)
      ? [
          {
            kind: 'paragraph',
            text: t('This shop requires a passkey, and you have none yet. Ask an owner to reset your login.'),
          },
        ]
      : linkBlocks(url, t('The link works once, and expires in one hour.')),
  })
}
