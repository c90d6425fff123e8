import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { cartsModule } from '#node/shop/carts/module.ts'
import { discountsModule } from '#node/shop/discounts/module.ts'
import { invoicesModule } from '#node/shop/invoices/module.ts'
import { quotesModule } from '#node/shop/quotes/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { staffModule } from '#node/shop/staff/module.ts'
import { stockModule } from '#node/shop/stock/module.ts'
import type { OrderId } from '#util/ids.ts'
import { createBalanceService } from './balances/balance-service.ts'
import { DeadlineTable } from './changes/deadlines-table.ts'
import { expireUnpaidOrders } from './changes/expiry.ts'
import { orderCommands } from './commands.ts'
import { fillFacts } from './facts/filling.ts'
import { observeOwnLocale } from './former-locales.ts'
import { findFirstCurrent } from './ledger/ledger.ts'
import { getOrderAtRevision } from './ledger/state-machine.ts'
import { orderOutcomeChanges, orderPlaceRpc, pendingOrdersRpc } from './messages.ts'
import { DebtService } from './on-invoice/service.ts'
import { orderRecordSchema } from './order.ts'
import { OrderTable, orderEventTypes } from './orders-table.ts'
import { OrderService } from './orders.ts'
import { pickPersonalData } from './personal-data.ts'
import { OutboxTable } from './placing/outbox-table.ts'
import { watchOutbox } from './placing/troubles.ts'
import { UnpaidTable } from './placing/unpaid-table.ts'
import { createReviewService } from './review/review.ts'
import { indexOrders } from './search/indexing.ts'
import { invoicedTrigger } from './search/order-index.ts'
import { fillCommitted } from './stock/filling.ts'
import { CommitmentService } from './stock/service.ts'

/** Orders. The log accepts each order exactly once. */
export const ordersModule = defineModule({
  name: 'orders',
  needs: [
    cartsModule,
    accountsModule,
    stockModule,
    discountsModule,
    quotesModule,
    invoicesModule,
    recordsModule,
    staffModule,
  ],
  tables: {
    orders: 'voters',
    order_contacts: 'voters',
    order_hours: 'voters',
    order_balances: 'voters',
    order_facts: 'voters',
    order_debts: 'voters',
    order_texts: 'voters',
    order_keys: 'voters',
    uninvoiced_orders: 'voters',
    sold: 'voters',
    payment_deadlines: 'voters',
    unpaid_orders: 'voters',
    unpaid_totals: 'voters',
    restored_intents: 'voters',
  },
  meta: {
    former_locales: 'voters',
    order_facts_from: 'voters',
    order_number: 'voters',
    review_index: 'voters',
    stock_committed_from: 'voters',
    orders_digest: { scope: 'voters', scrub: false },
  },
  jsonColumns: [
    { table: 'orders', column: 'json', schema: orderRecordSchema },
    { table: 'order_contacts', column: 'contact', schema: orderRecordSchema.shape.contact },
    { table: 'order_contacts', column: 'tracking', schema: orderRecordSchema.shape.tracking },
    { table: 'order_contacts', column: 'metadata', schema: orderRecordSchema.partial() },
  ],
  migrations: {
    shop: [
      ...baseline(
        { version: 6, readableSince: 4 },
        `-- Orders are keyed by log index, so that new ones fill the last page. Contacts and sold cart entries
      -- refer to that index, and each index of orders implicitly ends with it.
      CREATE TABLE orders (
        log_index INTEGER PRIMARY KEY,
        id TEXT NOT NULL UNIQUE,
        user TEXT NOT NULL,
        status TEXT NOT NULL,
        changed_index INTEGER NOT NULL,
        tags TEXT NOT NULL,
        json TEXT NOT NULL
      );
      CREATE INDEX orders_by_changed ON orders (changed_index);
      CREATE INDEX orders_by_user ON orders (user);
      CREATE INDEX orders_by_status ON orders (status);
      CREATE INDEX orders_by_number ON orders (json_extract(json, '$.number'));
      CREATE INDEX orders_by_created ON orders (json_extract(json, '$.createdAt'), id);
      CREATE INDEX orders_by_payment ON orders (json_extract(json, '$.payment'))
        WHERE json_extract(json, '$.payment') IS NOT NULL;
      -- The orders that need action, by whether they have a hold and how they have yet to be paid.
      CREATE INDEX open_orders
        ON orders (iif(json_type(json, '$.holds') IS NOT NULL, 'held', iif(status = 'placed'
        AND json_extract(json, '$.total') > 0,
        iif(json_type(json, '$.requiresShipping') IS NOT NULL, 'no-parcel',
        ifnull(json_extract(json, '$.paymentMethod'), 'none')), 'paid')))
        WHERE status IN ('placed', 'paid');
      CREATE INDEX orders_in_review ON orders (json_type(json, '$.publishedRevision'))
        WHERE json_type(json, '$.publishedRevision') IS NOT NULL;
      CREATE INDEX shipped_unpaid_orders ON orders (status)
        WHERE status = 'shipped'
          AND ifnull(json_extract(json, '$.payment'), 'partially-paid') = 'partially-paid';
      CREATE TABLE restored_intents ("order" TEXT PRIMARY KEY) WITHOUT ROWID;
      CREATE TABLE order_contacts (
        log_index INTEGER PRIMARY KEY, contact TEXT, note TEXT, tracking TEXT, is_erasure_pending INTEGER,
        metadata TEXT
      );
      CREATE INDEX order_contacts_by_email ON order_contacts (lower(contact ->> '$.email'))
        WHERE is_erasure_pending IS NULL AND lower(contact ->> '$.email') > '';
      CREATE TABLE sold (tag TEXT PRIMARY KEY, log_index INTEGER NOT NULL) WITHOUT ROWID;
      CREATE TABLE order_hours (
        hour TEXT PRIMARY KEY, placed INTEGER NOT NULL, refused INTEGER NOT NULL, total INTEGER NOT NULL,
        withheld INTEGER NOT NULL
      ) WITHOUT ROWID;
      CREATE TABLE payment_deadlines (
        "order" TEXT PRIMARY KEY,
        due_ms INTEGER NOT NULL,
        is_held INTEGER NOT NULL DEFAULT 0
      ) WITHOUT ROWID;
      CREATE INDEX payment_deadlines_by_due ON payment_deadlines (due_ms) WHERE is_held = 0;
      CREATE TABLE unpaid_orders (log_index INTEGER PRIMARY KEY, client TEXT NOT NULL, json TEXT NOT NULL);
      CREATE TABLE unpaid_totals (
        client TEXT NOT NULL, kind TEXT NOT NULL, item TEXT NOT NULL, count INTEGER NOT NULL,
        PRIMARY KEY (client, kind, item)
      ) WITHOUT ROWID;
      -- A null balance makes a report ask the ledger.
      CREATE TABLE order_balances (
        log_index INTEGER PRIMARY KEY, placed_at TEXT NOT NULL, changed_at TEXT NOT NULL,
        status TEXT NOT NULL, balance INTEGER
      );
      CREATE TABLE order_texts (
        log_index INTEGER PRIMARY KEY, contact TEXT NOT NULL, details TEXT NOT NULL, goods TEXT NOT NULL
      );
      CREATE TABLE order_keys (
        log_index INTEGER NOT NULL, word TEXT NOT NULL, is_mention INTEGER NOT NULL,
        PRIMARY KEY (log_index, word)
      ) WITHOUT ROWID;
      CREATE INDEX order_keys_by_word ON order_keys (word, is_mention);
      CREATE TABLE uninvoiced_orders (log_index INTEGER PRIMARY KEY);
      CREATE INDEX unresolved_orders ON orders (json_type(json, '$.number'))
        WHERE status IN ('shipped', 'cancelled', 'refunded')
        AND (json_extract(json, '$.payment') = 'repayment-due'
          OR instr(json_extract(json, '$.holds'), 'disputed')
          OR instr(json_extract(json, '$.holds'), 'overshipped')
          OR instr(json_extract(json, '$.holds'), 'possible-duplicate'));`,
      ),
      {
        level: 2,
        additive: `CREATE INDEX orders_awaiting_return ON orders (json_type(json, '$.awaitsReturn'))
          WHERE json_type(json, '$.awaitsReturn') IS NOT NULL`,
      },
      {
        level: 4,
        additive: `CREATE INDEX order_contacts_without_email ON order_contacts (coalesce(
            lower((contact ->> '$.name') || char(10) || coalesce(
              nullif(contact ->> '$.address', '') || char(10) || ifnull(contact ->> '$.postalCode', ''),
              nullif(contact ->> '$.phone', ''))),
            '#' || log_index))
          WHERE is_erasure_pending IS NULL AND contact != '{}' AND ifnull(contact ->> '$.email', '') = ''`,
      },
      {
        level: 4,
        additive: `CREATE INDEX exchanges_by_created ON orders (json_extract(json, '$.createdAt'))
          WHERE json_type(json, '$.exchangeFor') IS NOT NULL`,
      },
      {
        level: 4,
        additive: `CREATE INDEX orders_awaiting_pickup ON orders (json_type(json, '$.awaitsPickup'))
          WHERE json_type(json, '$.awaitsPickup') IS NOT NULL`,
      },
      {
        level: 4,
        additive: `CREATE INDEX open_pickups
          ON orders (iif(json_type(json, '$.holds') IS NOT NULL, 'held', iif(status = 'placed'
          AND json_extract(json, '$.total') > 0,
          iif(json_type(json, '$.requiresShipping') IS NOT NULL, 'no-parcel',
          ifnull(json_extract(json, '$.paymentMethod'), 'none')), 'paid')))
          WHERE status IN ('placed', 'paid') AND json ->> '$.quote.shippingMethod.pickup' IS NOT NULL`,
      },
      {
        level: 4,
        additive: `CREATE INDEX open_preorders ON orders (status) WHERE status IN ('placed', 'paid')
          AND instr(json, '"releaseDate"') AND instr(json, '"requiresShipping":false')`,
      },
      {
        level: 5,
        additive: `CREATE TABLE order_facts (
            log_index INTEGER NOT NULL, name TEXT NOT NULL, value TEXT NOT NULL,
            PRIMARY KEY (log_index, name, value)
          ) WITHOUT ROWID;
          CREATE INDEX order_facts_by_name ON order_facts (name, value);`,
      },
      {
        level: 5,
        additive: `CREATE TABLE order_debts (log_index INTEGER PRIMARY KEY, debtor TEXT, amount INTEGER);
          CREATE INDEX open_debts ON order_debts (debtor, amount) WHERE amount IS NOT NULL;`,
      },
    ],
    local: [
      `CREATE TABLE outbox (
        "order" TEXT PRIMARY KEY, user TEXT NOT NULL, intent TEXT NOT NULL, created_at_ms REAL NOT NULL
      ) WITHOUT ROWID;`,
    ],
  },
  local: { tables: ['outbox'] },
  runningDigest: new URL('./digest.ts', import.meta.url),
  snapshotStats: {
    orders: "SELECT value ->> 'count' FROM meta WHERE key = 'orders_digest'",
    orderNumber: "SELECT value FROM meta WHERE key = 'order_number'",
  },
  triggers: [
    {
      after: 'DELETE ON order_contacts',
      run: `DELETE FROM discount_uses
        WHERE "order" = (SELECT id FROM orders WHERE log_index = old.log_index)`,
    },
    invoicedTrigger,
  ],
  rows: (database, rows) => ({
    orders: new OrderTable(database, rows, rows.events.createAppender(orderEventTypes), (feature) =>
      rows.supports(feature),
    ),
    deadlines: new DeadlineTable(database),
    unpaid: new UnpaidTable(database),
  }),
  observe: observeOwnLocale,
  localRows: (database) => ({ outbox: new OutboxTable(database) }),
  rpcs: [orderPlaceRpc, pendingOrdersRpc],
  changes: [orderOutcomeChanges],
  commands: [...orderCommands, indexOrders, fillFacts, fillCommitted],
  events: {
    types: orderEventTypes,
    payload: {
      /** The order with its status at the time of the event, but its current personal data. */
      order: orderRecordSchema,
    },
    load: ({ orders }, { subject, subjectVersion }) => {
      const order = orders.get(subject as OrderId)
      if (order === null) return {}
      const personal = pickPersonalData(order)
      // `lineMetadata` describes the current lines, so omit it if an edit has replaced them since this event.
      if (findFirstCurrent(order) >= subjectVersion) delete personal.lineMetadata
      return { order: { ...getOrderAtRevision(order, subjectVersion), ...personal } }
    },
  },
  counters: {
    orders_placed_total: 'Placed orders that this node applied.',
    orders_refused_total: 'Refused orders that this node applied.',
    orders_cancelled_total: 'Order cancellations that this node applied.',
    orders_paid_total: 'Order payments that this node applied.',
    orders_refunded_total: 'Order refunds that this node applied.',
    orders_pending_total: 'Orders accepted with status 202.',
  },
  create: (core, { carts, quotes, ...staff }) => {
    watchOutbox(core)
    const { outbox } = core.stores.local
    core.metrics.collect(({ gauge }) =>
      gauge('outbox_orders', 'Pending orders in this node’s outbox.', outbox.summary().count),
    )
    return {
      orders: new OrderService(core, carts, quotes),
      expiry: { start: () => expireUnpaidOrders(core, staff) },
      review: createReviewService(core),
      balances: createBalanceService(core),
      debts: new DebtService(core),
      commitments: new CommitmentService(core),
    }
  },
})
