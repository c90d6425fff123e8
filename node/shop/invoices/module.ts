import { defineModule } from '#node/core/module.ts'
import { quotesModule } from '#node/shop/quotes/module.ts'
import { setNumbering } from './commands.ts'
import { invoiceSchema, omitRetainedBuyer } from './invoice.ts'
import { InvoiceTable, invoiceEventTypes } from './invoices-table.ts'
import { createInvoiceService } from './invoices.ts'

/** Invoices and credit notes: immutable, and numbered without gaps. */
export const invoicesModule = defineModule({
  name: 'invoices',
  needs: [quotesModule],
  tables: {
    invoices: 'voters',
    invoice_buyers: 'voters',
    invoice_logos: 'voters',
    invoice_totals: 'voters',
    held_invoices: 'voters',
  },
  migrations: {
    shop: [
      `CREATE TABLE invoices (
        id INTEGER PRIMARY KEY,
        number TEXT NOT NULL,
        series TEXT NOT NULL,
        sequence INTEGER NOT NULL,
        kind TEXT NOT NULL,
        "order" TEXT NOT NULL,
        issued_at TEXT NOT NULL,
        total INTEGER NOT NULL,
        json TEXT NOT NULL,
        UNIQUE (series, sequence)
      );
      CREATE UNIQUE INDEX invoices_by_number ON invoices (number);
      CREATE INDEX invoices_by_order ON invoices ("order");
      CREATE INDEX invoices_by_time ON invoices (issued_at);
      CREATE INDEX invoices_by_kind ON invoices (kind, issued_at);
      CREATE TABLE invoice_buyers (
        id INTEGER PRIMARY KEY,
        issued_at TEXT NOT NULL,
        is_erased INTEGER NOT NULL,
        email TEXT,
        buyer TEXT NOT NULL
      );
      CREATE INDEX erased_invoice_buyers ON invoice_buyers (issued_at) WHERE is_erased = 1;
      CREATE TABLE invoice_logos (hash TEXT PRIMARY KEY, type TEXT NOT NULL, base64 TEXT NOT NULL);
      CREATE TABLE invoice_totals (
        period TEXT NOT NULL, time_zone TEXT NOT NULL, kind TEXT NOT NULL, destination_country TEXT NOT NULL,
        tax_country TEXT NOT NULL, rate TEXT NOT NULL, exemption TEXT NOT NULL, scope TEXT NOT NULL,
        name TEXT NOT NULL, documents INTEGER NOT NULL, net INTEGER NOT NULL, tax INTEGER NOT NULL,
        shipping_net INTEGER NOT NULL, shipping_gross INTEGER NOT NULL,
        PRIMARY KEY (period, time_zone, kind, destination_country, tax_country, rate, exemption, scope, name)
      ) WITHOUT ROWID;
      CREATE TABLE held_invoices ("order" TEXT PRIMARY KEY) WITHOUT ROWID;`,
      { additive: 'ALTER TABLE invoice_buyers ADD COLUMN offered TEXT' },
      {
        level: 2,
        additive: `CREATE INDEX invoices_of_eu_sales ON invoices (issued_at)
          WHERE json ->> '$.exemption.euSale' IS NOT NULL`,
      },
    ],
  },
  rows: (database, rows) => ({
    invoices: new InvoiceTable(database, rows, rows.events.createAppender(invoiceEventTypes)),
  }),
  commands: [setNumbering],
  events: {
    types: invoiceEventTypes,
    payload: {
      /** The invoice or credit note. It has no buyer if the customer was erased. */
      invoice: invoiceSchema,
    },
    load: ({ invoices }, { subject }) => {
      const invoice = invoices.get(subject)
      return { invoice: invoice && omitRetainedBuyer(invoice) }
    },
  },
  create: (core) => ({ invoices: createInvoiceService(core) }),
})
