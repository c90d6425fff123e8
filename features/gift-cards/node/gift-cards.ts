import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { cardShareSchema } from '#node/shop/orders/parts.ts'
import { toComparableEmail } from '#util/email.ts'
import { requireFound, rethrowUnless } from '#util/errors.ts'
import { createPageSchema, orderIdSchema, text } from '#util/id-schemas.ts'
import type { CommandId, OrderId } from '#util/ids.ts'
import { toGiftCard, usedSettingName } from './cards.ts'
import {
  addCode,
  checkNew,
  closeCard,
  isRevealable,
  issueBody,
  issueCards,
  issuedSchema,
  moveBalance,
  replaceCode,
  type CloseBody,
  type CodeBody,
  type IssueBody,
  type MoveBody,
  type ReplaceBody,
} from './commands.ts'
import { cardsOfPerson, findHolders } from './erasure.ts'
import {
  cardQuerySchema,
  giftCardSchema,
  movementQuerySchema,
  movementSchema,
  movementSumSchema,
  type CardQuery,
  type GiftCard,
  type Movement,
  type MovementQuery,
  type MovementSum,
} from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'
import { examineImportedCodes } from './guessable.ts'
import { attendCards } from './job.ts'
import { monthReport } from './month-report.ts'
import { payOrder, planRefund, type PayBody } from './payments.ts'

/** How long a lookup of a code waits for a primary, before it accepts what one voter knows. */
const lookupTimeoutMs = 1_000

const cardQuery = query('gift-card', {
  level: 4,
  request: z.object({ id: orderIdSchema.optional(), hash: text().max(64).default('') }),
  response: giftCardSchema.nullable(),
})
const seedQuery = query('gift-card-seed', {
  level: 4,
  request: z.object({ id: orderIdSchema }),
  response: z
    .object({ seed: text().optional(), hash: text().optional(), codeRequest: text().optional() })
    .nullable(),
})
const pageQuery = query('gift-cards', {
  level: 4,
  request: cardQuerySchema,
  response: createPageSchema(giftCardSchema),
})
const movementsQuery = query('gift-card-movements', {
  level: 4,
  request: movementQuerySchema,
  response: createPageSchema(movementSchema),
})
const sumsQuery = query('gift-card-sums', {
  level: 4,
  request: z.object({ from: text().max(40), to: text().max(40) }),
  response: z.array(movementSumSchema),
})
const refundQuery = query('gift-card-refund', {
  level: 4,
  request: z.object({ order: orderIdSchema, amount: z.int() }),
  response: z.array(cardShareSchema),
})
const previewQuery = query('gift-card-preview', {
  level: 4,
  request: issueBody,
  response: z.array(issuedSchema.extend({ card: giftCardSchema.optional() })),
})

/**
 * Reads cards from the voters, and changes them in the log. All methods can throw `no-primary`, and those
 * that change something also `outcome-unknown`.
 */
export class GiftCardService {
  readonly #context: Core<GiftCardRows>

  constructor(context: Core<GiftCardRows>) {
    this.#context = context
    const { clock, log, reports, shop } = context
    const { giftCards } = shop
    log.handleQuery(cardQuery, ({ id, hash }) => {
      const card = id === undefined ? giftCards.find(hash) : giftCards.get(id)
      return card && toGiftCard(shop, card)
    })
    log.handleQuery(seedQuery, ({ id }) => {
      const card = giftCards.get(id)
      return card && isRevealable(card) ? { ...card.secret, codeRequest: card.codeRequest } : null
    })
    log.handleQuery(pageQuery, (request) => {
      const { items, next } = giftCards.page(request)
      return { items: items.map((card) => toGiftCard(shop, card)), next }
    })
    log.handleQuery(movementsQuery, (request) => giftCards.pageMovements(request))
    log.handleQuery(sumsQuery, (period) => reports.run(monthReport, period))
    log.handleQuery(previewQuery, (body) =>
      body.cards.map((wanted) => {
        const checked = checkNew(shop, wanted, body)
        const known = giftCards.get(checked.id)
        return { ...checked, card: known === null ? undefined : toGiftCard(shop, known) }
      }),
    )
    log.handleQuery(refundQuery, ({ order, amount }) => planRefund(shop, shop.orders.read(order), amount))
    log.handleQuery(cardsOfPerson, ({ emailKey, afterId }) =>
      findHolders(giftCards, clock, emailKey, afterId),
    )
  }

  start(): void {
    attendCards(this.#context)
    examineImportedCodes(this.#context)
  }

  /** Returns whether the shop has ever issued a card. Every node knows that without asking another. */
  hasAny(): boolean {
    return this.#context.shop.settings.get(usedSettingName) !== null
  }

  /**
   * Returns a card.
   * @throws `not-found`
   */
  async get(id: OrderId): Promise<GiftCard> {
    return requireFound(
      await this.#context.log.query(cardQuery, { id, hash: '' }),
      'there is no such gift card',
    )
  }

  /**
   * Returns the card whose code has this hash, or null. Without a primary, the result may be outdated, so that
   * a shopper can still place an order, which then waits.
   */
  find(hash: string): Promise<GiftCard | null> {
    const { log } = this.#context
    return log.query(cardQuery, { hash }, { timeoutMs: lookupTimeoutMs }).catch((error: unknown) => {
      rethrowUnless(error, 'no-primary')
      return log.query(cardQuery, { hash }, { isLinearizable: false })
    })
  }

  /** Returns what cards would get of a refund of a stored order. */
  previewRefund(order: OrderId, amount: number) {
    return this.#context.log.query(refundQuery, { order, amount })
  }

  /** Returns a page of cards, newest first. */
  async list({ email, ...wanted }: CardQuery) {
    const { log } = this.#context
    // An older voter would ignore this filter, and no card is marked before the upgrade is finalized.
    if (wanted.isGuessable && !log.supports({ level: 5 })) return { items: [], next: null }
    return await log.query(pageQuery, { ...wanted, email: email && toComparableEmail(email) })
  }

  /** Returns a page of movements, newest first. */
  listMovements(wanted: MovementQuery) {
    return this.#context.log.query(movementsQuery, wanted)
  }

  /** Sums a period's movements. `from` is inclusive, `to` exclusive, and both are like `formatInstant`. */
  sum(period: { from: string; to: string }): Promise<MovementSum[]> {
    return this.#context.log.query(sumsQuery, period, { isReport: true })
  }

  /** Issues cards, and returns what has become of each. */
  issue(body: IssueBody) {
    return this.#context.log.submit(issueCards, body)
  }

  /** Returns what `issue` would return, with each `card` that exists already. */
  previewIssue(body: IssueBody) {
    return this.#context.log.query(previewQuery, body)
  }

  /**
   * Changes a card's balance, once per reference.
   * @throws `not-found`, `key-reused`, or `gift-card-changed` with the `balance` that the card can pay
   */
  move(body: MoveBody): Promise<Movement> {
    return this.#context.log.submit(moveBalance, body)
  }

  /**
   * Closes a card. Idempotent.
   * @throws `not-found`
   */
  async close(body: CloseBody): Promise<void> {
    await this.#context.log.submit(closeCard, body)
  }

  /**
   * Ends a card's codes, once per `command`. `revealCode` then makes the new one.
   * @throws `not-found`, `conflict` if the card is closed
   */
  async replace(body: ReplaceBody, command?: CommandId): Promise<void> {
    await this.#context.log.propose(replaceCode, command, body)
  }

  /**
   * Pays what is due for an order with a card, once per `command`. The result has no personal data.
   * @throws `not-found`, `precondition-failed`, `conflict`, `gift-card-changed`
   */
  pay(body: PayBody, command?: CommandId): Promise<OrderRecord> {
    return this.#context.log.propose(payOrder, command, body)
  }

  /** Returns the seed of a card's code, which is absent before its first code. Null if none can be shown. */
  getSeed(id: OrderId) {
    return this.#context.log.query(seedQuery, { id })
  }

  createSeed(): string {
    return this.#context.random.bytes(16).toHex()
  }

  /** Gives a card a code, and returns false if another node was faster. */
  addCode(body: CodeBody): Promise<boolean> {
    return this.#context.log.submit(addCode, body)
  }
}
