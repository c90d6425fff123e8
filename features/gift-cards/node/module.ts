import { defineModule } from '#node/core/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { paymentsModule } from '#node/shop/payments/module.ts'
import type { OrderId } from '#util/ids.ts'
import { toGiftCard } from './cards.ts'
import { addCode, closeCard, issueCards, moveBalance, replaceCode } from './commands.ts'
import { eraseCards, personalData } from './erasure.ts'
import { giftCardEventTypes, giftCardSchema, storedCardSchema } from './gift-card.ts'
import { GiftCardTable, type GiftCardRows } from './gift-cards-table.ts'
import { GiftCardService } from './gift-cards.ts'
import { examineCodes } from './guessable.ts'
import { attendCard } from './job.ts'
import { createHooks, payOrder } from './payments.ts'

/** Gift cards and store credit: balances that pay for orders. */
export const giftCardsModule = defineModule({
  name: 'gift-cards',
  needs: [ordersModule, paymentsModule],
  tables: { gift_cards: 'voters', gift_card_codes: 'voters', gift_card_movements: 'voters' },
  jsonColumns: [{ table: 'gift_cards', column: 'json', schema: storedCardSchema }],
  migrations: {
    shop: [
      {
        level: 4,
        additive: `CREATE TABLE gift_cards (
        number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, balance INTEGER NOT NULL DEFAULT 0, due_at TEXT,
        json TEXT NOT NULL
      );
      CREATE INDEX due_gift_cards ON gift_cards (due_at) WHERE due_at IS NOT NULL;
      CREATE INDEX open_gift_cards ON gift_cards (json ->> '$.currency') WHERE balance > 0;
      CREATE INDEX gift_cards_by_order ON gift_cards (json ->> '$.order');
      CREATE INDEX gift_cards_by_last4 ON gift_cards (json ->> '$.last4');
      CREATE INDEX gift_cards_by_email ON gift_cards (json ->> '$.emailKey');
      CREATE INDEX gift_cards_of_person ON gift_cards (json ->> '$.emailKey', id);
      CREATE INDEX orders_with_recipients ON order_contacts (log_index) WHERE instr(metadata, '"giftCard.to"');
      CREATE TABLE gift_card_codes (
        hash TEXT PRIMARY KEY, card TEXT NOT NULL, is_replaced INTEGER NOT NULL DEFAULT 0
      ) WITHOUT ROWID;
      CREATE INDEX gift_card_codes_by_card ON gift_card_codes (card);
      CREATE TABLE gift_card_movements (
        number INTEGER PRIMARY KEY, card TEXT NOT NULL, reference TEXT, json TEXT NOT NULL
      );
      CREATE INDEX gift_card_movements_by_card ON gift_card_movements (card);
      CREATE INDEX gift_card_references ON gift_card_movements (card, reference) WHERE reference IS NOT NULL;`,
      },
      {
        level: 5,
        additive: `CREATE INDEX imported_gift_cards ON gift_cards (number) WHERE json ->> '$.origin' = 'imported';
      CREATE INDEX guessable_gift_cards ON gift_cards (number)
        WHERE json ->> '$.isGuessable' AND json ->> '$.isReplaced' IS NULL AND balance > 0;`,
      },
    ],
  },
  triggers: [
    {
      // A card that waits for its day is paid for, so it keeps its recipient until it has been delivered.
      after: 'DELETE ON order_contacts',
      run: `UPDATE gift_cards SET json = json_remove(json, '$.recipient', '$.emailKey')
        WHERE json ->> '$.sendAt' IS NULL
        AND json ->> '$.order' = (SELECT id || '' FROM orders WHERE log_index = old.log_index)`,
    },
  ],
  rows(database, rows) {
    const giftCards = new GiftCardTable(database, rows.events.createAppender(giftCardEventTypes))
    // The core adds `giftCards` to `rows` before any hook runs.
    rows.orders.giftCards = createHooks(rows as typeof rows & GiftCardRows)
    rows.currency.guardSwitchOff((code) =>
      giftCards.hasOpen(code) ? 'gift cards in this currency still have a balance' : null,
    )
    return { giftCards }
  },
  commands: [
    issueCards,
    moveBalance,
    closeCard,
    replaceCode,
    addCode,
    payOrder,
    attendCard,
    eraseCards,
    examineCodes,
  ],
  events: {
    types: giftCardEventTypes,
    payload: {
      /** The card's current state. */
      giftCard: giftCardSchema,
    },
    load(rows, { subject }) {
      const card = rows.giftCards.get(subject as OrderId)
      return { giftCard: card && toGiftCard(rows, card) }
    },
  },
  personalData,
  create: (core) => ({ giftCards: new GiftCardService(core) }),
})
