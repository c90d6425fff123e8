import { PublishingTable } from '#node/shop/events/events-table.ts'
import type { PaymentRows } from '#node/shop/payments/payments-table.ts'
import { normalizeEmail } from '#util/email.ts'
import { assert } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import type { CardQuery, giftCardEventTypes, Movement, MovementQuery, StoredCard } from './gift-card.ts'

/** The tables of `shop.db` that the commands of gift cards read and write. */
export type GiftCardRows = PaymentRows & { readonly giftCards: GiftCardTable }

/** A movement without the fields that the table fills in. */
export type NewMovement = Omit<Movement, 'number' | 'card' | 'currency' | 'balance'>

/** The balance has a column of its own, so that a payment rewrites neither the JSON nor most indexes. */
const selectCard = `SELECT number, json_set(json, '$.balance', balance) AS json FROM gift_cards`
const cardsBefore = `${selectCard} WHERE number < ?`
const movementsBefore = 'SELECT number, json FROM gift_card_movements WHERE number < ?'
const cardPageSql = {
  any: `${cardsBefore} ORDER BY number DESC LIMIT ?`,
  order: `${cardsBefore} AND json ->> '$.order' = ? ORDER BY number DESC LIMIT ?`,
  email: `${cardsBefore} AND json ->> '$.emailKey' = ? ORDER BY number DESC LIMIT ?`,
  last4: `${cardsBefore} AND json ->> '$.last4' = ? ORDER BY number DESC LIMIT ?`,
  guessable: `${cardsBefore} AND json ->> '$.isGuessable' AND json ->> '$.isReplaced' IS NULL AND balance > 0
    ORDER BY number DESC LIMIT ?`,
}

type NumberedRow = { readonly number: number; readonly json: string }

function toPage<Item>(rows: readonly NumberedRow[], { limit }: MovementQuery) {
  const items = rows.slice(0, limit).map(({ json }) => JSON.parse(json) as Item)
  return { items, next: rows.length > limit ? String(rows[limit - 1]!.number) : null }
}

/** Tables `gift_cards`, `gift_card_codes` and `gift_card_movements`. */
export class GiftCardTable extends PublishingTable<typeof giftCardEventTypes> {
  get(id: OrderId): StoredCard | null {
    return this.connection.oneJson(`${selectCard} WHERE id = ?`, id)
  }

  /** Returns the card that a code pays with. With `orReplaced`, a code that staff have replaced counts too. */
  find(hash: string, orReplaced = false): StoredCard | null {
    const sql = `${selectCard} JOIN gift_card_codes ON id = card WHERE hash = ? AND is_replaced <= ?`
    return this.connection.oneJson(sql, hash, Number(orReplaced))
  }

  /** Stores a card, except for its balance. */
  put(card: StoredCard): StoredCard {
    const { recipient, isClosed, balance, issuedAt, sendDay, sendAt, forgetAt } = card
    const dueAt = sendDay !== undefined || (isClosed && balance > 0) ? issuedAt : (sendAt ?? forgetAt ?? null)
    const json = JSON.stringify({
      ...card,
      balance: undefined,
      emailKey: recipient && normalizeEmail(recipient.email),
    })
    const sql = `INSERT INTO gift_cards (id, due_at, json) VALUES (?, ?, ?)
      ON CONFLICT (id) DO UPDATE SET due_at = excluded.due_at, json = excluded.json
        WHERE json != excluded.json OR due_at IS NOT excluded.due_at`
    this.connection.run(sql, card.id, dueAt, json)
    return card
  }

  /** Appends a movement, and stores and returns the card with its new balance. Nothing else changes one. */
  move(card: StoredCard, movement: NewMovement): StoredCard {
    const { id, currency } = card
    const balance = card.balance + movement.amount
    assert(balance >= 0, 'a gift card is never overdrawn')
    const number = this.connection.number('SELECT max(number) FROM gift_card_movements') + 1
    const json = JSON.stringify({ number, card: id, currency, balance, ...movement })
    const sql = 'INSERT INTO gift_card_movements (number, card, reference, json) VALUES (?, ?, ?, ?)'
    if (movement.amount !== 0) this.connection.run(sql, number, id, movement.reference ?? null, json)
    const moved = this.put({ ...card, balance })
    this.connection.run('UPDATE gift_cards SET balance = ? WHERE id = ?', balance, id)
    return moved
  }

  findMovement(card: OrderId, reference: string): Movement | null {
    const sql = 'SELECT json FROM gift_card_movements WHERE card = ? AND reference = ?'
    return this.connection.oneJson(sql, card, reference)
  }

  /** Returns what a card has lost because it is closed. */
  sumLost(card: OrderId): number {
    const sql = `SELECT sum(-(json ->> '$.amount')) FROM gift_card_movements
      WHERE card = ? AND json ->> '$.reason' = 'closed'`
    return this.connection.number(sql, card)
  }

  /** Returns what an order's payments, refunds and voids have added to a card at the instant `at`. */
  sumOfOrder(card: OrderId, order: OrderId, at: string): number {
    const sql = `SELECT sum(json ->> '$.amount') FROM gift_card_movements WHERE card = ? AND json ->> '$.order' = ?
      AND json ->> '$.at' = ? AND json ->> '$.reason' IN ('spent', 'returned', 'credited', 'voided')`
    return this.connection.number(sql, card, order, at)
  }

  /** Returns the orders that the cards of a purchase have paid. */
  listPaidOrders(purchase: OrderId): OrderId[] {
    const sql = `SELECT movements.json ->> '$.order' AS paid
      FROM gift_cards JOIN gift_card_movements AS movements ON card = id
      WHERE gift_cards.json ->> '$.order' = ? AND movements.json ->> '$.reason' = 'spent' AND paid IS NOT NULL`
    return [...new Set(this.connection.column<OrderId>(sql, purchase))]
  }

  addCode(card: OrderId, hash: string): void {
    this.connection.run('INSERT INTO gift_card_codes (hash, card) VALUES (?, ?)', hash, card)
  }

  /** Ends all codes of a card. Their hashes stay, so that a repeated import does not issue them again. */
  replaceCodes(card: OrderId): void {
    this.connection.run('UPDATE gift_card_codes SET is_replaced = 1 WHERE card = ?', card)
  }

  /** Returns a page of cards, newest first. */
  page(query: CardQuery) {
    const filter = (['order', 'email', 'last4'] as const).find((name) => query[name] !== undefined)
    if (filter === undefined)
      return toPage<StoredCard>(
        this.#read(cardPageSql[query.isGuessable ? 'guessable' : 'any'], query),
        query,
      )
    const value = query[filter]!
    // Of a short code, only the last two or three characters are stored.
    const values =
      filter === 'last4' && query.findsShortCodes ? [value, value.slice(-3), value.slice(-2)] : [value]
    const rows = [...new Set(values)].flatMap((one) => this.#read(cardPageSql[filter], query, one))
    return toPage<StoredCard>(
      rows.sort((one, other) => other.number - one.number),
      query,
    )
  }

  /** Returns a page of movements, newest first. */
  pageMovements(query: MovementQuery) {
    const sql =
      query.card === undefined
        ? `${movementsBefore} ORDER BY number DESC LIMIT ?`
        : `${movementsBefore} AND card = ? ORDER BY number DESC LIMIT ?`
    return toPage<Movement>(this.#read(sql, query, ...(query.card === undefined ? [] : [query.card])), query)
  }

  /** Returns the rows of a page, and one more if there is a next page. */
  #read(sql: string, { limit, cursor }: MovementQuery, ...filters: string[]): NumberedRow[] {
    return this.connection.all<NumberedRow>(
      sql,
      Number(cursor ?? Number.MAX_SAFE_INTEGER),
      ...filters,
      limit + 1,
    )
  }

  hasImportedAfter(number: number): boolean {
    const sql = `SELECT 1 FROM gift_cards WHERE json ->> '$.origin' = 'imported' AND number > ? LIMIT 1`
    return this.connection.exists(sql, number)
  }

  /**
   * Returns up to `before` imported cards through the card `number`, and up to `after` later ones, oldest first.
   * `last` is the number of the newest.
   */
  listImportedAround(number: number, before: number, after: number): { cards: StoredCard[]; last: number } {
    type Row = { number: number; json: string }
    const imported = `${selectCard} WHERE json ->> '$.origin' = 'imported'`
    const rows = [
      ...this.connection
        .all<Row>(`${imported} AND number <= ? ORDER BY number DESC LIMIT ?`, number, before)
        .toReversed(),
      ...this.connection.all<Row>(`${imported} AND number > ? ORDER BY number LIMIT ?`, number, after),
    ]
    return {
      cards: rows.map(({ json }) => JSON.parse(json) as StoredCard),
      last: rows.at(-1)?.number ?? number,
    }
  }

  /** Returns the cards that `gift-card.attend` has work for, except the `skipped` ones. */
  listDue(at: string, limit: number, skipped: readonly string[]): OrderId[] {
    const sql = `SELECT id FROM gift_cards WHERE due_at <= ?
      AND id NOT IN (SELECT value FROM json_each(?)) ORDER BY due_at LIMIT ?`
    return this.connection.column(sql, at, JSON.stringify(skipped), limit)
  }

  /** Returns whether any card has a balance in a currency. */
  hasOpen(currency: string): boolean {
    const sql = `SELECT 1 FROM gift_cards WHERE json ->> '$.currency' = ? AND balance > 0 LIMIT 1`
    return this.connection.exists(sql, currency)
  }

  /** Yields, in pages, the lines with a recipient in the orders that have no cards, such as unpaid orders. */
  *scanOrdered(): Generator<{ order: OrderId; line: number; email: string }[]> {
    const pageSql = `SELECT log_index FROM order_contacts
      WHERE instr(metadata, '"giftCard.to"') AND log_index > ? ORDER BY log_index LIMIT 1000`
    const sql = `SELECT orders.id AS "order", key AS line, value ->> '$."giftCard.to"' AS email
      FROM orders JOIN order_contacts USING (log_index), json_each(metadata, '$.lineMetadata')
      WHERE log_index = ? AND email > ''
        AND NOT EXISTS (SELECT 1 FROM gift_cards WHERE json ->> '$.order' = orders.id || '')`
    for (let page = [0]; (page = this.connection.numbers(pageSql, page.at(-1)!)).length > 0;)
      yield page.flatMap((index) => this.connection.all(sql, index))
  }

  /** Returns a sorted page of the ids of the cards with a recipient. */
  listIdsByEmail(emailKey: string, afterId: string, limit: number): OrderId[] {
    const sql = `SELECT id FROM gift_cards WHERE json ->> '$.emailKey' = ? AND id > ? ORDER BY id LIMIT ?`
    return this.connection.column(sql, emailKey, afterId, limit)
  }
}
