import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { receiveWithdrawal, updateWithdrawal } from './commands.ts'
import { eraseWithdrawals, personalData } from './erasure.ts'
import { createHooks } from './order-link.ts'
import { renumber } from './renumbering.ts'
import { cancelReturn, declineReturn, markArrival, requestReturn } from './return-commands.ts'
import { withdrawalSchema, withdrawalEventTypes } from './withdrawal.ts'
import { WithdrawalTable } from './withdrawals-table.ts'
import { WithdrawalService } from './withdrawals.ts'

/** Customers' returns, and consumers' withdrawals from contracts (Directive 2011/83/EU, article 11a). */
export const returnsModule = defineModule({
  // Databases and backups store this name, so it differs from the folder's.
  name: 'withdrawals',
  needs: [ordersModule],
  tables: { withdrawals: 'voters' },
  migrations: {
    shop: [
      ...baseline(
        { version: 2, readableSince: 2 },
        `CREATE TABLE withdrawals (
        number INTEGER PRIMARY KEY,
        id TEXT NOT NULL UNIQUE,
        received_at_ms INTEGER NOT NULL,
        statement TEXT,
        email_key TEXT,
        account TEXT,
        "order" TEXT,
        order_number TEXT,
        is_late INTEGER NOT NULL,
        receipt TEXT NOT NULL,
        resolved_at_ms INTEGER
      );
      CREATE INDEX open_withdrawals ON withdrawals (number) WHERE resolved_at_ms IS NULL;
      CREATE INDEX resolved_withdrawals ON withdrawals (number) WHERE resolved_at_ms IS NOT NULL;
      CREATE INDEX withdrawals_by_order ON withdrawals ("order");
      CREATE INDEX withdrawals_by_account ON withdrawals (account);
      CREATE INDEX withdrawals_by_email ON withdrawals (email_key, id);
      CREATE INDEX withdrawal_receipts ON withdrawals (receipt, received_at_ms) WHERE receipt != 'none';
      CREATE INDEX withdrawal_receipts_by_email ON withdrawals (email_key, receipt, received_at_ms)
        WHERE receipt != 'none';`,
      ),
      { level: 4, additive: 'ALTER TABLE withdrawals ADD COLUMN request TEXT' },
      {
        level: 5,
        additive: `CREATE INDEX withdrawals_by_kind ON withdrawals (request IS NULL, number);
        CREATE INDEX withdrawals_by_kind_and_status ON withdrawals (request IS NULL, resolved_at_ms IS NULL, number);`,
      },
    ],
  },
  triggers: [
    {
      after: 'DELETE ON order_contacts',
      run: `UPDATE withdrawals SET statement = NULL, email_key = NULL, account = NULL
          WHERE "order" = (SELECT id FROM orders WHERE log_index = old.log_index)`,
    },
  ],
  rows(database, { events, orders }) {
    const withdrawals = new WithdrawalTable(database, events.createAppender(withdrawalEventTypes))
    orders.returns = createHooks(withdrawals)
    orders.hasOpenRequest = (order) => withdrawals.hasOpen(order)
    withdrawals.touchOrder = (order) => orders.touch(order)
    return { withdrawals }
  },
  commands: [
    receiveWithdrawal,
    updateWithdrawal,
    eraseWithdrawals,
    requestReturn,
    declineReturn,
    cancelReturn,
    markArrival,
  ],
  events: {
    types: withdrawalEventTypes,
    payload: {
      /** The withdrawal's current state. */
      withdrawal: withdrawalSchema,
    },
    load: ({ withdrawals }, { subject }) => ({ withdrawal: withdrawals.get(subject) }),
  },
  eraseUser: ({ withdrawals }, user) => withdrawals.eraseOfAccount(user),
  personalData,
  renumber,
  create: (core, { orders }) => ({ withdrawals: new WithdrawalService(core, orders) }),
})
