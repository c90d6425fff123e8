/**
 * Verifies an account's email address through an emailed link. A verified account can see the orders that
 * guests placed with that address.
 *
 * The link works only while logged in to that account. Otherwise an attacker could register a victim's
 * address, and would get the victim's orders as soon as the victim clicked the link.
 */

import { z } from '@hono/zod-openapi'
import { signToken, verifyToken } from '#http/core/auth/tokens.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getLocaleToStore } from '#http/core/languages.ts'
import { shopper, tagged } from '#http/core/routes/endpoint.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { readLink } from '#http/core/routes/link-tokens.ts'
import { bestEffort, hasAccount, readForm, seeOther, visitors } from '#http/core/routes/page.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { paragraph, hidden, narrowView, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { button, opening, paragraph as mailParagraph, type MailRule } from '#http/core/ui/mail/content.ts'
import { findAccountLocale } from '#http/shop/accounts/mail.ts'
import { newAddresses } from '#http/shop/accounts/slots.ts'
import { customers } from '#http/shop/accounts/storefront/components.ts'
import { dayMs } from '#util/durations.ts'
import { forbidden } from '#util/errors.ts'
import { isGuest, type UserId } from '#util/ids.ts'
import { customersOf } from './service.ts'

const path = '/verify-email'
/**
 * The claims of a verification token: `v` is the account id, `g` the account's `sessionsSince`, and `e` the
 * expiry time in milliseconds. A password reset token is signed for the same purpose but names the account in
 * another field, so neither token can be used as the other.
 */
const claimsSchema = z.object({ v: z.string(), g: z.int().min(0), e: z.number() })

type UserRequest = AppRequest & { readonly user: UserId }

/**
 * Checks that a token is authentic, unexpired and issued for `user`. Returns the token's `sessionsSince` (the
 * log index at which the account's sessions were last revoked), or null if the token is invalid.
 */
function readToken({ signer, node }: AppContext, user: UserId, token: string): number | null {
  const { data } = claimsSchema.safeParse(verifyToken(signer, 'password', token))
  return data?.v === user && data.e > node.clusterTime.calendarMs() ? data.g : null
}

async function requestLink({ shop, context, user }: UserRequest): Promise<void> {
  if (isGuest(user)) throw forbidden('a guest has no email address')
  const address = shop.clientIps.of(context)
  shop.attempts.count('passwordLinksPerHour', address)
  await customersOf(shop).requestVerification(
    user,
    computeClientId(shop.signer, address),
    getLocaleToStore(shop),
  )
}

/**
 * Sends the link to the new address of an account. A failure does not fail the registration, because the page
 * of the account's orders offers the link too.
 */
export const firstVerification = newAddresses.fill({
  async report({ shop, context, user }, since) {
    if (!shop.node.mail.isConfigured()) return
    const client = computeClientId(shop.signer, shop.clientIps.of(context))
    const id = computeCommandId('verification', [user, since])
    await bestEffort(customersOf(shop).requestVerification(user, client, getLocaleToStore(shop), id))
  },
})

async function verify({ shop, user }: UserRequest, token: string): Promise<void> {
  const since = readToken(shop, user, token)
  if (since === null) throw forbidden('this link is invalid or has expired')
  await customersOf(shop).verifyEmail(user, since)
}

/** Renders the offer to verify an account's address, unless it is verified or the shop sends no email. */
export async function verificationOffer({ node, i18n }: AppContext, user: UserId): Promise<Html | ''> {
  const account = node.mail.isConfigured() ? await bestEffort(node.users.describe(user)) : null
  if (account?.user.email === undefined || account.user.isEmailVerified) return ''
  return await buttonForm(
    `${path}/request`,
    i18n.t('account.verify.do'),
    'secondary',
    paragraph(i18n.t('account.verify.offer')),
  )
}

function verificationView({ i18n }: AppContext, content: Html, status = 200): View {
  return { ...narrowView(i18n.t('account.verify.title'), content), status }
}

/** The pages and endpoints that request and use the link. */
export const verificationRoutes = [
  customers('next=/orders').post(`${path}/request`, costs.accountChange, async (visit) => {
    await requestLink(visit)
    return seeOther(visit.shop, `${path}?sent=true`)
  }),
  visitors.get(path, { cost: costs.remote, hasLinkToken: true }, ({ shop, context, shopper: session }) => {
    const { i18n } = shop
    if (context.req.query('sent')) return verificationView(shop, paragraph(i18n.t('account.verify.sent')))
    const { id, token = '' } = readLink({ shop, context }) ?? {}
    const next = path + toQueryString({ link: id })
    const link = textLink(`/login${toQueryString({ next })}`, i18n.t('orders.logOnLink'))
    if (!hasAccount(session))
      return verificationView(shop, paragraph(i18n.write('account.verify.logIn', { link })))
    if (readToken(shop, session.claims.user, token) === null)
      return verificationView(shop, paragraph(i18n.t('account.verify.expired')), 410)
    return verificationView(shop, buttonForm(path, i18n.t('account.verify.confirm'), '', hidden({ token })))
  }),
  customers('next=/orders').post(path, costs.accountChange, async (visit) => {
    await verify(visit, (await readForm(visit.context))['token'] ?? '')
    return seeOther(visit.shop, '/orders')
  }),
  ...tagged('users', [
    shopper.post('/api/account/verifications', {
      summary: 'Email the link that verifies the account’s address',
      isTranslated: true,
      cost: costs.accountChange,
      response: 'Accepted',
      problems: ['forbidden', 'too-many-requests', 'no-primary', 'outcome-unknown'],
      handler: requestLink,
    }),
    shopper.post('/api/account/verifications/finish', {
      summary:
        'Verify the address with the link’s `token`. ' +
        'The account then has the guests’ orders with that address',
      cost: costs.accountChange,
      body: requestObject('Verification', { token: z.string().min(1).max(2_000) }),
      response: 'Verified',
      problems: ['forbidden', 'no-primary', 'outcome-unknown'],
      handler: (request) => verify(request, request.body.token),
    }),
  ]),
]

/** The email that contains the verification link. The link is valid for a day. */
export const verificationMail: MailRule = {
  on: 'account.verification-requested',
  to: 'customer',
  findLocale: findAccountLocale,
  draft({ i18n, branding, signer, shopUrl }, { subject, at, account, verificationSince }) {
    if (verificationSince === undefined) return null
    const token = signToken(signer, 'password', {
      v: subject,
      g: verificationSince,
      e: Date.parse(at) + dayMs,
    })
    return {
      customer: account?.email,
      ...opening(i18n, 'verify', { shop: branding.brand.name }),
      blocks: [
        button(i18n.t('account.verify.title'), `${shopUrl}${i18n.toPath(path)}?token=${token}`),
        ...mailParagraph(i18n.t('mail.verify.ignore')),
      ],
    }
  },
}
