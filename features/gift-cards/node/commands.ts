/** The commands with which staff, tills and the shop itself change cards. */

import { z } from 'zod'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant, type ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, succeeded } from '#node/core/module.ts'
import { describeBatch, diffValues, type Describe } from '#util/audit.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { describeRefusal, deliver, getForgetAt, getSpendable, issue, spend } from './cards.ts'
import {
  batchMax,
  codeDigestSchema,
  giftCardSchema,
  movementSchema,
  originSchema,
  toCardId,
  type StoredCard,
} from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'

const { by, note, reference } = movementSchema.shape
const codeRequest = text().max(100).optional()
const byStaff = z.object({ id: orderIdSchema, by })
const closedProblem = 'the gift card is closed'

/** Returns the `apply` of a command about the card `id`, which fails if there is no such card. */
function withCard<Body extends { id: OrderId }, Value>(
  apply: (
    rows: GiftCardRows,
    card: StoredCard,
    body: Body,
    at: string,
    index: LogIndex,
  ) => ApplyOutcome<Value>,
) {
  return (rows: GiftCardRows, body: Body, { atMs, index }: EntryPosition): ApplyOutcome<Value> => {
    const card = rows.giftCards.get(body.id)
    if (card === null) return failed('not-found', 'there is no such gift card')
    return apply(rows, card, body, formatInstant(atMs), index)
  }
}

/** Returns the audit log's entry for a change of a card, and none for a repeated request. */
function watchCard({ giftCards }: GiftCardRows, id: OrderId, verb: string): Describe {
  const read = () => {
    const { balance, isClosed, last4 } = giftCards.get(id) ?? {}
    return { balance, isClosed, last4 }
  }
  const before = read()
  return () => {
    const changes = diffValues(before, read())
    const entry = { action: `gift-card.${verb}`, subject: before.last4 ?? '', subjectId: id, changes }
    return changes.length > 0 || verb === 'replaced' ? [entry] : []
  }
}

export const issueBody = z.object({
  origin: originSchema.exclude(['credited']),
  by,
  cards: z
    .array(
      giftCardSchema
        .pick({ currency: true, amount: true, recipient: true, locale: true })
        .extend({ reference: reference.unwrap(), note, code: codeDigestSchema.optional(), codeRequest }),
    )
    .max(batchMax),
})
/** The body of `gift-card.issue`. */
export type IssueBody = z.infer<typeof issueBody>

/**
 * What has become of a card that was to be issued. If its reference or its code already has a card, it is either
 * `repeated` or a `conflict`.
 */
export const issuedSchema = z.object({
  id: orderIdSchema,
  outcome: z.enum(['created', 'repeated', 'conflict']),
})

type NewCard = IssueBody['cards'][number]

/**
 * Returns whether `sale` is the request that has sold the card `known`, from the same sender. It may add the
 * card's own code, as tills do after a restore.
 */
function isSameSale({ giftCards }: GiftCardRows, known: StoredCard, sale: NewCard, seller?: string): boolean {
  const first = giftCards.findMovement(known.id, sale.reference)
  if (first?.reason !== 'sold' || first.by !== seller || first.note !== sale.note) return false
  // Replacing the code may have changed the recipient.
  if (!known.isReplaced && known.recipient?.email !== sale.recipient?.email) return false
  return sale.code === undefined ? !known.isPrinted : giftCards.find(sale.code.hash, true)?.id === known.id
}

/**
 * Returns what issuing a card would lead to. An import describes a card, so any file may repeat it. A sale has
 * taken money, so only the same sale is a repeat.
 */
export function checkNew(
  rows: GiftCardRows,
  card: NewCard,
  { origin, by: seller }: Pick<IssueBody, 'origin' | 'by'>,
): z.infer<typeof issuedSchema> {
  const id = toCardId(card.reference)
  const known = rows.giftCards.get(id) ?? (card.code && rows.giftCards.find(card.code.hash, true))
  if (!known) return { id, outcome: 'created' }
  const isSame =
    known.amount === card.amount &&
    known.currency === card.currency &&
    (origin === 'imported' || isSameSale(rows, known, card, seller))
  return { id: known.id, outcome: isSame ? 'repeated' : 'conflict' }
}

/** Issues cards that were sold in a store, or that come from another shop. Idempotent per reference. */
export const issueCards = command('gift-card.issue', {
  level: 4,
  body: issueBody,
  result: z.array(issuedSchema),
  apply(rows: GiftCardRows, body, { atMs, index }) {
    if (body.cards.some(({ currency }) => rows.currency.findOffered(currency) === null))
      return failed('conflict', 'the shop does not sell in this currency')
    const outcomes = body.cards.map((card) => {
      const checked = checkNew(rows, card, body)
      if (checked.outcome !== 'created') return checked
      const { code, reference: cause, note: why, ...fields } = card
      const movement = { at: formatInstant(atMs), by: body.by, reference: cause, note: why }
      const isPrinted = body.origin === 'sold' && code !== undefined && rows.supports({ level: 5 })
      const printed = { last4: code?.last4, ...(isPrinted && { isPrinted }) }
      issue(rows, { ...fields, ...printed, id: checked.id, origin: body.origin }, movement, index)
      if (code !== undefined) rows.giftCards.addCode(checked.id, code.hash)
      return checked
    })
    return succeeded(outcomes)
  },
  audit(rows, body) {
    const { origin, cards } = body
    if (origin === 'sold' && cards.length === 1)
      return watchCard(rows, toCardId(cards[0]!.reference), 'issued')
    const count = cards.filter((card) => checkNew(rows, card, body).outcome === 'created').length
    return () => describeBatch(origin === 'sold' ? 'gift-card.issued' : 'gift-card.imported', 'cards', count)
  },
})

const moveBody = byStaff
  .extend({
    reason: movementSchema.shape.reason.extract(['spent', 'returned', 'corrected']),
    amount: movementSchema.shape.amount,
    reference: reference.unwrap(),
    currency: giftCardSchema.shape.currency.optional(),
    note,
  })
  .refine(({ reason, amount }) => (amount < 0 ? reason !== 'returned' : amount > 0 && reason !== 'spent'))
/** The body of `gift-card.move`. */
export type MoveBody = z.infer<typeof moveBody>

/**
 * Books what a till has taken or given back, or a correction by staff. A reference counts once per card. A
 * correction also applies to a frozen card, and opens a closed card again.
 */
export const moveBalance = command('gift-card.move', {
  level: 4,
  body: moveBody,
  result: movementSchema,
  apply: withCard((rows, card, { id, currency = card.currency, ...fields }: MoveBody, at, index) => {
    const { giftCards } = rows
    const { reason, amount } = fields
    const known = giftCards.findMovement(id, fields.reference)
    if (known !== null)
      return (['amount', 'reason', 'by', 'note'] as const).every((name) => known[name] === fields[name])
        ? succeeded(known)
        : failed('key-reused', 'this reference is already recorded for another request or sender')
    const balance = reason === 'spent' ? getSpendable(rows, card, currency) : card.balance
    if (card.isClosed && reason !== 'corrected')
      return failed('gift-card-changed', closedProblem, { balance })
    if (currency !== card.currency || (reason === 'spent' && balance + amount < 0))
      return failed('gift-card-changed', describeRefusal(rows, card, currency), { balance })
    if (balance + amount < 0)
      return failed('gift-card-changed', 'the gift card’s balance is less than this amount', { balance })
    if (amount > 0) rows.currency.markOwed(currency, index)
    if (reason === 'spent') spend(rows, card, { ...fields, at })
    else giftCards.move({ ...card, isClosed: undefined }, { ...fields, at })
    return succeeded(giftCards.findMovement(id, fields.reference)!)
  }),
  audit: (rows: GiftCardRows, { id, reason }) => watchCard(rows, id, reason),
})

const closeBody = byStaff.extend({ note })
/** The body of `gift-card.close`. */
export type CloseBody = z.infer<typeof closeBody>

/** Closes a card, and takes its balance off. Idempotent. */
export const closeCard = command('gift-card.close', {
  level: 4,
  body: closeBody,
  apply: withCard(({ giftCards }, card, { id: _id, ...fields }: CloseBody, at) => {
    const movement = { ...fields, at, amount: -card.balance, reason: 'closed' } as const
    if (!card.isClosed) giftCards.move({ ...card, isClosed: true, sendAt: undefined }, movement)
    return succeeded(null)
  }),
  audit: (rows: GiftCardRows, { id }) => watchCard(rows, id, 'closed'),
})

const replaceBody = byStaff.extend({ email: text().max(254).optional(), codeRequest })
/** The body of `gift-card.replace`. */
export type ReplaceBody = z.infer<typeof replaceBody>

/** Ends a card's codes, so that it gets a new one. With `email`, the new code is mailed there at once. */
export const replaceCode = command('gift-card.replace', {
  level: 4,
  body: replaceBody,
  isRepeatableForDay: true,
  apply: withCard((rows, card, { id, email, codeRequest }: ReplaceBody, at) => {
    if (card.isClosed) return failed('conflict', closedProblem)
    rows.giftCards.replaceCodes(id)
    const replaced = rows.giftCards.put({
      ...card,
      isReplaced: true,
      last4: undefined,
      secret: undefined,
      codeRequest,
    })
    if (email !== undefined) deliver(rows, { ...replaced, recipient: { ...card.recipient, email } }, at)
    return succeeded(null)
  }),
  audit: (rows: GiftCardRows, { id }) => watchCard(rows, id, 'replaced'),
})

/** Returns whether a card's code can be shown: the card has yet to get a code, or still has the code's seed. */
export function isRevealable({ isClosed, last4, secret }: StoredCard): boolean {
  return !isClosed && (last4 === undefined || secret !== undefined)
}

const codeBody = codeDigestSchema.extend({
  id: orderIdSchema,
  seed: text().max(64),
  previous: text().optional(),
})
/** The body of `gift-card.add-code`. */
export type CodeBody = z.infer<typeof codeBody>

/** Gives a card a code, unless its seed has changed from `previous`. Returns whether it did. */
export const addCode = command('gift-card.add-code', {
  level: 4,
  body: codeBody,
  result: z.boolean(),
  apply: withCard(({ giftCards }, card, { id, previous, seed, hash, last4 }: CodeBody, at) => {
    if (!isRevealable(card) || card.secret?.seed !== previous) return succeeded(false)
    giftCards.addCode(id, hash)
    giftCards.put({ ...card, last4, secret: { seed, hash }, forgetAt: getForgetAt(card, at) })
    return succeeded(true)
  }),
})
