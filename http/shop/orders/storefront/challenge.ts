/**
 * After finding an order by its number and email, a visitor must also enter a part of its address, such as
 * the postal code, to see more than the order's public view. That question is the challenge.
 */

import { toPlainText } from '#http/core/values/plain-text.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/**
 * The address fields that the challenge can ask for, in order of preference. There are several because not
 * every address has a postal code.
 */
const fields = ['postalCode', 'address', 'name'] as const
/** The length limit of an answer, in characters. */
export const proofLengthMax = 1_000

/** Asks for one field of an order's address, without revealing it. The caller limits the attempts. */
export type Challenge = {
  readonly field: (typeof fields)[number]
  readonly accepts: (proof: string) => boolean
}

function fold(text = ''): string {
  return toPlainText(text)
    .toLowerCase()
    .replace(/[\s\p{P}]/gu, '')
}

/**
 * Returns the challenge for an order, based on its shipping address or else its billing address. Returns null
 * if both are empty.
 */
export function createChallenge({ contact = {} }: OrderRecord): Challenge | null {
  for (const address of [contact, contact.billingAddress ?? {}]) {
    const field = fields.find((name) => fold(address[name]) !== '')
    if (field !== undefined)
      return { field, accepts: (proof) => fold(proof.slice(0, proofLengthMax)) === fold(address[field]) }
  }
  return null
}
