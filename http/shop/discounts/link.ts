/**
 * The discount link `/discount/CODE`. It saves the code in a cookie, from which the cart and the checkout
 * apply it, and tells the shopper whether the code is valid.
 */

import { html } from 'hono/html'
import { sessionCookie } from '#http/core/auth/auth.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { forgetLinks } from '#http/core/routes/link-tokens.ts'
import { bestEffort, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { buttonLink, narrowView, paragraph } from '#http/core/ui/components.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { discountRefusalText, limitGuesses } from '#http/shop/quotes/codes.ts'
import { discountCodeSchema, normalizeCode, type DiscountRefusal } from '#node/shop/discounts/discount.ts'
import { createGuestId } from '#util/ids.ts'
import { pathCode } from './actions.ts'

const cookieName = 'souk_code'
const savedSeconds = 14 * 86_400
const localOrigin = 'http://shop.invalid'
/**
 * A placeholder user id for checking a code on behalf of a visitor without a session. This user has never
 * used a code.
 */
const newGuest = createGuestId(0, new Uint8Array(12))

function createCookie({ shop, context }: AppRequest, code: string): string {
  const maxAge = code === '' ? 0 : savedSeconds
  return shop.cookies.create(context, cookieName, code, { sameSite: 'Lax', maxAge })
}

/**
 * Returns the discount code that a link, the cart or the checkout has saved in the browser's cookie, if any.
 * The code has not been checked, and may not exist.
 */
export function readSavedCode({ shop, context }: AppRequest): string | undefined {
  return discountCodeSchema.safeParse(normalizeCode(shop.cookies.read(context, cookieName) ?? '')).data
}

/** Returns the Set-Cookie values that replace the saved discount code, or that delete it without a `code`. */
export function saveCode(request: AppRequest, code: string | undefined): string[] {
  return readSavedCode(request) === code ? [] : [createCookie(request, code ?? '')]
}

/**
 * Returns whether a discount code's refusal is permanent, so that neither waiting nor changing the cart would
 * make the code apply.
 */
export function isFinalRefusal(refusal: DiscountRefusal | null | undefined): boolean {
  return ['unknown', 'expired', 'used-up', 'already-used', 'automatic'].includes(refusal?.reason ?? '')
}

/**
 * Returns where a discount link leads: the path in its `redirect` parameter if that is a local path, or else
 * `/`. The link's other query parameters are passed on.
 */
function toTarget(link: URL): string {
  const wanted = link.searchParams.get('redirect') ?? ''
  const parsed = wanted.startsWith('/') ? URL.parse(localOrigin + wanted) : null
  const target = parsed === null || parsed.pathname.startsWith('//') ? new URL(localOrigin) : parsed
  for (const [name, value] of link.searchParams)
    if (name !== 'redirect') target.searchParams.append(name, value)
  return target.pathname + target.search + target.hash
}

/**
 * Checks a discount code as if the cart were empty, within the rate limit on guessing codes.
 * @throws `too-many-requests`, `no-primary`
 */
async function checkCode(visit: Visit, code: string) {
  const user = visit.shopper?.claims.user
  return await limitGuesses(visit, user, async () => {
    const found = await visit.shop.node.discounts.check(code, 0, user ?? newGuest, getCurrency(visit.shop))
    return { discountRefusal: 'reason' in found ? found : null }
  })
}

function codeView(shop: AppContext, code: string, refusal: DiscountRefusal | null, next: string): View {
  const { i18n } = shop
  const reason = refusal ? discountRefusalText(i18n, refusal, getCurrency(shop).code) : ''
  const text = isFinalRefusal(refusal) ? reason : i18n.t('discount.kept', { code, reason })
  const content = html`${paragraph(text, 'breakable')} ${paragraph(buttonLink(next, i18n.t('cart.look')))}`
  return narrowView(i18n.t('discount.code'), content)
}

/**
 * Returns the Set-Cookie values that delete the cookie of a session that has ended, and its links. Otherwise the
 * next session would take a new code for that of the ended one, and forget it.
 */
function forgetEndedSession(visit: Visit): string[] {
  const { shop, context, shopper } = visit
  if (shopper !== null || !shop.cookies.read(context, sessionCookie)) return []
  return [shop.auth.createSessionCookie(context, null), ...forgetLinks(visit)]
}

/**
 * The route `/discount/CODE`, which saves the code in a cookie. If the link has a `redirect` parameter and
 * the code is usable, it redirects at once. Otherwise it shows a separate page that says whether the code is
 * valid. Catalog pages can't show that message, because they are identical for all shoppers.
 */
export const discountLink = visitors.get('/discount/:code', costs.remote, async (visit) => {
  const { shop, context } = visit
  const link = new URL(context.req.url)
  const code = pathCode(context)
  const target = toTarget(link)
  const checked = await bestEffort(checkCode(visit, code))
  const refusal = checked?.discountRefusal ?? null
  // Save the code in the cookie, unless the code can never apply, such as an expired code. A code that isn't
  // saved leaves the cookie unchanged, so a code from an earlier link stays in effect.
  const isSaved = !isFinalRefusal(refusal) && discountCodeSchema.safeParse(code).success
  const cookies = isSaved ? [createCookie(visit, code), ...forgetEndedSession(visit)] : []
  const isUsable = refusal === null || refusal.reason === 'below-minimum'
  // Redirect at once if the code is usable and the link names a target, or if the check failed. The cart
  // checks the code again, so a failed check only means that the shopper sees no confirmation page.
  if (checked === null || (isUsable && link.searchParams.has('redirect')))
    return seeOther(shop, target, ...cookies)
  return { ...codeView(shop, code, refusal, target), cookies }
})
