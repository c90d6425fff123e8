/** The types of gift cards and their movements. Amounts are in minor units of the card's currency. */

import { hash } from 'node:crypto'
import { sum } from 'es-toolkit/math'
import { z } from 'zod'
import { referenceLengthMax } from '#node/shop/orders/order.ts'
import { orderIdSchema, requestLocaleSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { currencySchema, orderTotalMax } from '#util/money.ts'

/** The events about a card. Their subject is its id. */
export const giftCardEventTypes = ['gift-card.delivery-requested'] as const

/** The keys of a cart line's metadata that say who gets the line's cards, with which words, and when. */
export const deliveryKeys = { to: 'giftCard.to', message: 'giftCard.message', day: 'giftCard.day' } as const

/** The most cards that one command issues, and the most cards or movements on a page. */
export const batchMax = 200

export const codeDigestSchema = z.object({ hash: text().length(64), last4: text().max(4) })
/** What is stored of a code: its hash, and its last characters, by which people tell cards apart. */
export type CodeDigest = z.infer<typeof codeDigestSchema>

/** Where a card's first money came from. `credited` is store credit. */
export const originSchema = z.enum(['sold', 'imported', 'credited'])

export const giftCardSchema = z.object({
  /** It has the form of an order's id, because erasures list the cards among the erased orders. */
  id: orderIdSchema,
  currency: currencySchema,
  /** The balance at `issuedAt`. */
  amount: z.int().min(1).max(orderTotalMax),
  balance: z.int(),
  issuedAt: text(),
  /** A card is `frozen` while its purchase is disputed, or lacks its payment. Only an `active` card pays. */
  status: z.enum(['active', 'frozen', 'closed']),
  origin: originSchema,
  /** Absent until the card has a code. */
  last4: text().optional(),
  /** The order that bought the card, or whose refund became the card. */
  order: orderIdSchema.optional(),
  locale: requestLocaleSchema,
  /** Who gets the code by email, and the buyer's words and name. An erasure deletes it. */
  recipient: z.object({ email: text(), message: text().optional(), from: text().optional() }).optional(),
  /** Set while the card waits for the day of its delivery. */
  sendAt: text().optional(),
  /** Set once staff have replaced the code. */
  isReplaced: z.literal(true).optional(),
  /** Set if the imported code belongs to a series. It stays set when that code is replaced. */
  isGuessable: z.literal(true).optional(),
})
/** A gift card, or store credit. */
export type GiftCard = z.infer<typeof giftCardSchema>

export const storedCardSchema = giftCardSchema.omit({ status: true }).extend({
  isClosed: z.literal(true).optional(),
  /** The recipient's address, from `normalizeEmail`. */
  emailKey: text().optional(),
  /** The day of the delivery, until `sendAt` is that day's start in the shop's time zone. */
  sendDay: text().optional(),
  /** The index of the order's line that bought the card. */
  line: z.int().optional(),
  /** What refunds and chargebacks of the purchase have taken off the card. */
  revoked: z.int().optional(),
  /** How many restores and recoveries the shop had when the card was issued. */
  restores: z.int(),
  /** With the cluster secret, the `seed` gives the code that has the `hash`. */
  secret: z.object({ seed: text(), hash: text() }).optional(),
  /** Set if the card was sold with a printed code. */
  isPrinted: z.literal(true).optional(),
  /** Identifies the request that has asked for the current code, with its sender. No other one is shown it. */
  codeRequest: text().optional(),
  /** When `secret` is deleted. */
  forgetAt: text().optional(),
})
/** A card as the voters store it. */
export type StoredCard = z.infer<typeof storedCardSchema>

export const movementSchema = z.object({
  number: z.int(),
  card: orderIdSchema,
  currency: currencySchema,
  /** Negative if it lowers the balance. */
  amount: z.int().min(-orderTotalMax).max(orderTotalMax),
  /** The card's balance after the movement. */
  balance: z.int(),
  /**
   * `revoked` is what a refund or a chargeback of the card's purchase takes off. `voided` takes back a refund
   * or store credit that staff gave by mistake.
   */
  reason: z.enum([...originSchema.options, 'spent', 'returned', 'corrected', 'closed', 'revoked', 'voided']),
  at: text(),
  /** The name of the administrator or API key. */
  by: text().max(60).optional(),
  order: orderIdSchema.optional(),
  reference: text().min(1).max(referenceLengthMax).optional(),
  note: text().max(500).optional(),
})
/** A change of a card's balance. Movements are never changed or deleted. */
export type Movement = z.infer<typeof movementSchema>

export const movementSumSchema = movementSchema
  .pick({ currency: true })
  .extend({ reason: z.enum(['opening', ...movementSchema.shape.reason.options]), amount: z.int() })
/** The sum of a period's movements with one currency and reason. `opening` sums all earlier movements. */
export type MovementSum = z.infer<typeof movementSumSchema>

const pageFields = {
  limit: z.int().min(1).max(batchMax),
  cursor: text()
    .regex(/^\d{1,15}$/)
    .optional(),
}

export const cardQuerySchema = z.object({
  order: orderIdSchema.optional(),
  email: text().max(254).optional(),
  last4: codeDigestSchema.shape.last4.optional(),
  /** Whether `last4` also finds a short code, of which only the last two or three characters are stored. */
  findsShortCodes: z.literal(true).optional(),
  /** Only the cards with a balance whose code belongs to a series. */
  isGuessable: z.literal(true).optional(),
  ...pageFields,
})
/** A query for a page of cards. Only the first of its filters applies. */
export type CardQuery = z.infer<typeof cardQuerySchema>

export const movementQuerySchema = z.object({ card: orderIdSchema.optional(), ...pageFields })
/** A query for a page of the movements of one card, or of all cards. */
export type MovementQuery = z.infer<typeof movementQuerySchema>

/** Derives a card's id from what has caused the card, so that the same cause never issues two cards. */
export function toCardId(...cause: (string | number)[]): OrderId {
  return `o${hash('sha256', JSON.stringify(['gift-card', cause])).slice(0, 32)}` as OrderId
}

/**
 * Returns what each card pays of a total. The cards pay in sequence. If they would leave less than `restMin`,
 * which is the least that a gateway charges, they give that much less. For example, a card of 26.70 pays
 * 26.40 of 26.90 if `restMin` is 0.50.
 */
export function allocate(balances: readonly number[], total: number, restMin = 0): number[] {
  let left = sum(balances) >= total ? total : Math.max(0, total - restMin)
  return balances.map((balance) => {
    const amount = Math.min(balance, left)
    left -= amount
    return amount
  })
}
