/** Components shared by the storefront's forms. */

import type { AuthenticatedUser } from '../../../../node/shop/accounts/account.ts'
import { bestEffort, type Visit } from '../../../core/routes/page.ts'
import { formatEmail } from '../../../core/ui/email.ts'
import { field, type Errors, type FormState } from '../../../core/ui/forms/fields.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { itemCountCookie } from '../../carts/storefront/item-count.ts'
import { accountBody } from '../schemas.ts'

const passwordLengthMin = 8
const passwordLengthMax = 200

/** Renders the input `email`. */
export function emailInput(filled: FormState, label: string, hint = ''): Html {
  const typed = { email: formatEmail(filled.typed['email'] ?? '') }
  return field(
    { ...filled, typed },
    { name: 'email', label, type: 'email', autocomplete: 'email', lengthMax: 254, hint },
  )
}

type PasswordField = { readonly name: string; readonly label: string; readonly isNew?: boolean }

/** Renders a password input. With `isNew`, it adds the length hint and the `new-password` autocomplete token. */
export function passwordField(
  i18n: I18n,
  filled: FormState,
  { name, label, isNew = false }: PasswordField,
): Html {
  return field(filled, {
    name,
    label,
    type: 'password',
    autocomplete: isNew ? 'new-password' : 'current-password',
    lengthMax: passwordLengthMax,
    hint: isNew ? i18n.t('entry.passwordHint', { length: passwordLengthMin }) : '',
  })
}

/** Returns the validation message for a new password, or null if it is valid. */
export function passwordError(i18n: I18n, password = ''): string | null {
  if (accountBody.shape.password.safeParse(password).success) return null
  if (password.length > passwordLengthMax) return i18n.t('entry.passwordLong')
  return i18n.t('entry.passwordShort', { length: passwordLengthMin })
}

/** Returns the validation message for an email, or null if it is valid. */
export function emailError(i18n: I18n, email = ''): string | null {
  return accountBody.shape.email.safeParse(email).success ? null : i18n.t('entry.emailWrong')
}

/** Drops the fields whose message is null. */
export function collectErrors(found: { readonly [name: string]: string | null }): Errors {
  return Object.fromEntries(
    Object.entries(found).filter((entry): entry is [string, string] => entry[1] !== null),
  )
}

/** Returns the cookies to set after login: the session, and the item count of the merged cart if it loads in time. */
export async function loginCookies(
  { shop, context }: Visit,
  { user, sessionsSince }: AuthenticatedUser,
): Promise<string[]> {
  const cart = await bestEffort(shop.node.carts.view(user.id))
  const session = shop.auth.createSessionCookie(context, shop.tokens.issue(user.id, sessionsSince))
  return cart === null ? [session] : [session, itemCountCookie(shop, context, cart)]
}
