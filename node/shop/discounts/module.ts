import { defineModule } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { collectionsModule } from '#node/shop/collections/module.ts'
import { groupsModule } from '#node/shop/groups/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { deleteDiscount, observeRenames, putDiscount } from './commands.ts'
import { discountSchema } from './discount.ts'
import { DiscountTable, discountEventTypes } from './discounts-table.ts'
import { createDiscountService } from './discounts.ts'

/** Discount codes and promotions. The log entry that places an order also counts their uses. */
export const discountsModule = defineModule({
  name: 'discounts',
  needs: [recordsModule, settingsModule, accountsModule, collectionsModule, groupsModule],
  tables: { discounts: 'voters', discount_uses: 'voters' },
  migrations: {
    shop: [
      `CREATE TABLE discounts (
        code TEXT PRIMARY KEY,
        id INTEGER NOT NULL,
        revision INTEGER NOT NULL,
        uses INTEGER NOT NULL,
        json TEXT NOT NULL
      ) WITHOUT ROWID;
      -- A customer is a user id, or the hash of an e-mail address. A use is confirmed once its order is paid
      -- or shipped.
      CREATE TABLE discount_uses (
        discount INTEGER NOT NULL,
        customer TEXT NOT NULL,
        "order" TEXT NOT NULL,
        is_confirmed INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (discount, customer, "order")
      ) WITHOUT ROWID;
      CREATE INDEX discount_uses_by_order ON discount_uses ("order");`,
      `CREATE INDEX discounts_with_collections ON discounts (code) WHERE json ->> 'collections' IS NOT NULL;`,
    ],
  },
  rows: (database, rows) => ({
    discounts: new DiscountTable(database, rows, rows.events.createAppender(discountEventTypes)),
  }),
  commands: [putDiscount, deleteDiscount],
  observe: observeRenames,
  events: {
    types: discountEventTypes,
    payload: {
      /** The discount's current state. Absent if it was deleted. */
      discount: discountSchema,
    },
    load: ({ discounts }, { subject }) => ({ discount: discounts.get(subject) }),
  },
  create: (core, { records }) => ({ discounts: createDiscountService(core, records) }),
})
