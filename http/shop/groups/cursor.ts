/** The position in a list of members. It is encoded, so that no link to a page shows an address. */

import { invalidField } from '#util/field-errors.ts'
import { isCleanText } from '#util/ids.ts'

/** Returns the cursor of the page that begins with an address. */
export function encodeCursor(email: string): string {
  return Buffer.from(email).toString('base64url')
}

/**
 * Reverses `encodeCursor`.
 * @throws `invalid-request`
 */
export function decodeCursor(cursor: string): string {
  const email = Buffer.from(cursor, 'base64url').toString()
  if (encodeCursor(email) === cursor && email.length <= 254 && isCleanText(email)) return email
  throw invalidField('cursor', 'must be the `next` of an earlier page')
}
