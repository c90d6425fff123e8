import { defineModule } from '#node/core/module.ts'
import { writeRecords } from './commands.ts'
import { recordChanges } from './messages.ts'
import { RecordsTable } from './records-table.ts'
import { RecordService } from './records.ts'

/** The merchant's lists, such as collections and pages, replicated to every node. */
export const recordsModule = defineModule({
  name: 'records',
  tables: { records: 'every-node', record_products: 'every-node', personal_records: 'voters' },
  migrations: {
    shop: [
      // `records` is deliberately not a WITHOUT ROWID table: SQLite would then read a whole large row
      // whenever it compares that row's key.
      `CREATE TABLE records (
        kind TEXT NOT NULL,
        slot INTEGER NOT NULL,
        id TEXT,
        revision INTEGER NOT NULL,
        position TEXT NOT NULL,
        json TEXT NOT NULL,
        details TEXT NOT NULL,
        PRIMARY KEY (kind, slot),
        UNIQUE (kind, id)
      );
      CREATE INDEX records_by_revision ON records (revision, kind, slot);
      CREATE INDEX records_by_kind_revision ON records (kind, revision);
      CREATE INDEX records_by_position ON records (kind, position, id, revision, slot) WHERE id IS NOT NULL;
      CREATE INDEX record_tombstones ON records (kind, slot) WHERE id IS NULL;
      CREATE TABLE record_products (
        kind TEXT NOT NULL,
        slot INTEGER NOT NULL,
        product TEXT NOT NULL,
        PRIMARY KEY (kind, slot, product)
      ) WITHOUT ROWID;
      CREATE INDEX record_products_by_product ON record_products (product, kind);`,
      {
        level: 1,
        additive: `CREATE TABLE personal_records (
          id TEXT PRIMARY KEY,
          email_key TEXT NOT NULL,
          kind TEXT NOT NULL,
          slot INTEGER NOT NULL
        ) WITHOUT ROWID;
        CREATE INDEX personal_records_by_email ON personal_records (email_key, id);
        CREATE INDEX personal_records_by_slot ON personal_records (kind, slot);`,
      },
    ],
  },
  rows: (database) => ({ records: new RecordsTable(database) }),
  changes: [recordChanges],
  commands: [writeRecords],
  create: (core) => ({ records: new RecordService(core) }),
})
