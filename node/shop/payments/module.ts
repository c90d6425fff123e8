import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { currencyModule } from '#node/shop/currency/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { quotesModule } from '#node/shop/quotes/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { GatewayClient } from './client.ts'
import { paymentCommands } from './commands.ts'
import { connectionRpc } from './messages.ts'
import { PaymentMethodService } from './methods.ts'
import { paymentRecordSchema } from './payment.ts'
import { PaymentsTable } from './payments-table.ts'
import { GatewayService } from './payments.ts'
import type { PaymentPorts } from './port.ts'
import { createRefundService } from './refunds.ts'
import { watchPayments } from './troubles.ts'
import { UnmatchedTable } from './unmatched-table.ts'

/** The payment methods, and payments and refunds through gateways. */
export const paymentsModule = defineModule({
  name: 'payments',
  needs: [settingsModule, currencyModule, quotesModule, ordersModule],
  tables: {
    payment_orders: 'voters',
    payment_open: 'voters',
    payment_ids: 'voters',
    payment_unmatched: 'voters',
  },
  meta: { payment_catch_up: 'voters' },
  jsonColumns: [{ table: 'payment_orders', column: 'json', schema: paymentRecordSchema }],
  migrations: {
    shop: [
      ...baseline(
        { version: 3, readableSince: 2 },
        `CREATE TABLE payment_orders (
        "order" TEXT PRIMARY KEY,
        has_pending_refund INTEGER NOT NULL,
        has_failed_refund INTEGER NOT NULL,
        has_open_dispute INTEGER NOT NULL,
        changed_ms INTEGER NOT NULL,
        json TEXT NOT NULL
      ) WITHOUT ROWID;
      CREATE INDEX payment_orders_pending ON payment_orders (has_pending_refund, changed_ms)
        WHERE has_pending_refund = 1;
      CREATE INDEX payment_orders_failed ON payment_orders (has_failed_refund, changed_ms)
        WHERE has_failed_refund = 1;
      CREATE INDEX payment_orders_disputed ON payment_orders (has_open_dispute, changed_ms)
        WHERE has_open_dispute = 1;
      CREATE TABLE payment_open (
        "order" TEXT NOT NULL,
        gateway TEXT NOT NULL,
        changed_ms INTEGER NOT NULL,
        PRIMARY KEY ("order", gateway)
      ) WITHOUT ROWID;
      CREATE INDEX payment_open_by_gateway ON payment_open (gateway, "order", changed_ms);
      CREATE TABLE payment_ids (
        gateway TEXT NOT NULL,
        id TEXT NOT NULL,
        "order" TEXT NOT NULL,
        created_ms INTEGER NOT NULL,
        PRIMARY KEY (gateway, id)
      ) WITHOUT ROWID;
      CREATE INDEX payment_ids_by_time ON payment_ids (gateway, created_ms, id);
      -- A settled payment stays, or the next primary would find it among the provider's events again.
      CREATE TABLE payment_unmatched (
        number INTEGER PRIMARY KEY,
        gateway TEXT NOT NULL,
        provider TEXT NOT NULL,
        payment TEXT NOT NULL UNIQUE,
        session TEXT NOT NULL UNIQUE,
        "order" TEXT NOT NULL,
        amount INTEGER NOT NULL,
        is_confirmed INTEGER NOT NULL,
        settled_by TEXT
      );
      CREATE INDEX payment_unsettled ON payment_unmatched (number) WHERE settled_by IS NULL;
      CREATE INDEX payment_orders_awaiting_merchant ON payment_orders (changed_ms)
        WHERE instr(json, '"turn":"merchant"');
      CREATE INDEX payment_orders_in_test_mode ON payment_orders (changed_ms)
        WHERE instr(json, '"isLive":false');`,
      ),
      { level: 4, additive: 'ALTER TABLE payment_unmatched ADD COLUMN currency TEXT' },
    ],
  },
  rows: (database) => ({
    payments: new PaymentsTable(database),
    unmatched: new UnmatchedTable(database),
  }),
  rpcs: [connectionRpc],
  commands: paymentCommands,
  counters: {
    payment_requests_total: 'Requests that this node made to payment providers.',
    payment_requests_failed_total: 'Requests to payment providers that failed.',
  },
  create: (core, { settings, currency, quotes, orders }, ports: PaymentPorts) => {
    const clients = (ports.gatewayPorts ?? []).map((gateway) => new GatewayClient(core, gateway, currency))
    const gateways = new GatewayService(core, clients)
    const payments = new PaymentMethodService(settings, gateways, currency)
    watchPayments(core, clients, payments)
    quotes.setPayableCheck((purchase) => payments.isPayable(purchase))
    return { payments, gateways, refunds: createRefundService(core, orders, gateways) }
  },
})
