/** The shared parts of the forms that lead into an account. */
import type { Admitted } from '../../node/accounts/account.ts'
import { numberCookie } from '../cart/number.ts'
import { accountBody } from '../kit/schemas.ts'
import { field } from '../page/fields.ts'
import type { Errors, Filled } from '../page/fields.ts'
import type { Html } from '../page/layout.ts'
import type { Visit } from '../page/pages.ts'
import type { Words } from '../words/words.ts'
import { inTime } from './known.ts'

const passwordLengthMin = 8
const passwordLengthMax = 200

type PasswordField = { readonly name: string; readonly label: string; readonly isNew?: boolean }

export function passwordField(
  words: Words,
  filled: Filled,
  { name, label, isNew = false }: PasswordField,
): Html {
  return field(filled, {
    name,
    label,
    type: 'password',
    autocomplete: isNew ? 'new-password' : 'current-password',
    lengthMax: passwordLengthMax,
    ...(isNew ? { hint: words.say('entry.passwordHint', { length: passwordLengthMin }) } : {}),
  })
}

/** Beside the field; null for a good one. */
export function passwordError(words: Words, password = ''): string | null {
  if (accountBody.shape.password.safeParse(password).success) return null
  if (password.length > passwordLengthMax) return words.say('entry.passwordLong')
  return words.say('entry.passwordShort', { length: passwordLengthMin })
}

export function emailError(words: Words, email = ''): string | null {
  return accountBody.shape.email.safeParse(email).success ? null : words.say('entry.emailWrong')
}

/** Only the fields in which something is wrong. */
export function errorsIn(found: { readonly [name: string]: string | null }): Errors {
  return Object.fromEntries(
    Object.entries(found).filter((entry): entry is [string, string] => entry[1] !== null),
  )
}

/** The cookies for the header of the next page, which counts the guest's cart too. */
export async function cookiesOf(
  { shop, context }: Visit,
  { user, sessionsSince }: Admitted,
): Promise<string[]> {
  const cart = await inTime(shop.replica.carts.view(user.id))
  const session = shop.gate.cookie(context, shop.tokens.issue(user.id, sessionsSince))
  return cart === null ? [session] : [session, numberCookie(shop, context, cart)]
}
