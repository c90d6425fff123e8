/** Helpers and form inputs that the storefront's account pages share. */

import { html } from 'hono/html'
import type { Shopper } from '#http/core/auth/auth.ts'
import {
  bestEffort,
  type Visit,
  createPageBuilder,
  serveVisitor,
  hasAccount,
  listVisitorCookies,
  nameAccount,
  seeOther,
  toProfile,
} from '#http/core/routes/page.ts'
import { type Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import type { I18n, MessageKey } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { rememberBrowser } from '#http/shop/accounts/known-browser.ts'
import { accountBody } from '#http/shop/accounts/schemas.ts'
import { forgetOthersEntries } from '#http/shop/carts/entries.ts'
import { itemCountCookie } from '#http/shop/carts/storefront/components.ts'
import type { AuthenticatedUser } from '#node/shop/accounts/account.ts'
import type { UserId } from '#util/ids.ts'

const passwordLengthMin = 8
const passwordLengthMax = 200

/** The argument of a page's handler for a shopper with an account. */
export type CustomerVisit = Visit & { readonly shopper: Shopper; readonly user: UserId }

/**
 * Returns a builder for pages that need an account. A visitor who isn't logged in to an account is redirected
 * to the login page, with `query` as its query string.
 */
export function customers(query = 'next=/account') {
  return createPageBuilder<CustomerVisit>((shop, context, handler) =>
    serveVisitor(shop, context, ({ shopper }) =>
      hasAccount(shopper)
        ? handler({ shop, context, shopper, user: shopper.claims.user })
        : seeOther(shop, `/login?${query}`),
    ),
  )
}

/** Returns the options of an input for the shopper's own email address. */
export function ownEmail(i18n: I18n, hint = '', error = i18n.t('entry.emailWrong')) {
  return { autocomplete: 'email', hint, missing: error, invalid: error }
}

const secret = { type: 'password', lengthMax: passwordLengthMax, isVerbatim: true } as const

/** Returns the input in which a customer types the account's current password. */
export function currentPassword(input: InputTypes, i18n: I18n, label: MessageKey): Input<string> {
  const errors = { missing: i18n.t('account.passwordMissing'), invalid: i18n.t('entry.passwordLong') }
  return input.text(i18n.t(label), { ...secret, ...errors, autocomplete: 'current-password' })
}

/** Returns the input for a new password. */
export function newPassword(input: InputTypes, i18n: I18n, label: MessageKey): Input<string> {
  const missing = i18n.t('entry.passwordShort', { length: passwordLengthMin })
  const hint = i18n.t('entry.passwordHint', { length: passwordLengthMin })
  const invalid = i18n.t('entry.passwordLong')
  return input
    .text(i18n.t(label), { ...secret, missing, invalid, hint, autocomplete: 'new-password' })
    .refine((text) => accountBody.shape.password.safeParse(text).data ?? new Invalid(missing))
}

/** Renders the hidden field by which password managers match a password to its account. */
export function usernameField(email: string): Html {
  return html`<input name="username" value="${email}" autocomplete="username" hidden />`
}

/**
 * Redirects to `path` after a login. Sets the cookies for the new session and the account's name, and the
 * cookie with the cart's item count if the cart loads in time.
 */
export async function loggedInResponse(
  { shop, context, shopper: previous }: Visit,
  { user, sessionsSince }: AuthenticatedUser,
  path: string,
) {
  const cart = await bestEffort(shop.node.carts.view(user.id))
  const shopper = shop.tokens.issue(user.id, sessionsSince)
  const session = shop.auth.createSessionCookie(context, shopper)
  const name = shop.auth.createNameCookie(context, shopper, nameAccount(shop, toProfile(user)))
  const count = cart ? [itemCountCookie(shop, context, cart)] : []
  const forgotten = forgetOthersEntries({ shop, context }, previous?.claims.user, user.id)
  return seeOther(
    shop,
    path,
    session,
    name,
    ...count,
    ...(await listVisitorCookies({ shop, context, shopper })),
    ...forgotten,
    ...rememberBrowser({ shop, context }, user),
  )
}
