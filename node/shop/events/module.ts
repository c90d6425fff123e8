import { z } from 'zod'
import { defineModule } from '#node/core/module.ts'
import { EventTable } from './events-table.ts'
import { EventFeed } from './feed.ts'
import type { ShopTimeline } from './timeline.ts'

/** The event feed: every change of the shop, once and in log order. */
export const eventsModule = defineModule({
  name: 'events',
  tables: { shop_events: 'voters', deferred_events: 'voters' },
  migrations: {
    shop: [
      `CREATE TABLE shop_events (
        number INTEGER PRIMARY KEY,
        at_ms INTEGER NOT NULL,
        type TEXT NOT NULL,
        subject TEXT NOT NULL,
        subject_version INTEGER NOT NULL
      );
      -- The events that wait for a retry. queue names a channel, a reader and its run. due_ms is null for an
      -- event that waits for an earlier one of its subject.
      CREATE TABLE deferred_events (
        queue TEXT NOT NULL,
        number INTEGER NOT NULL,
        subject TEXT NOT NULL,
        since_ms INTEGER NOT NULL,
        due_ms INTEGER,
        PRIMARY KEY (queue, number)
      ) WITHOUT ROWID;
      CREATE INDEX deferred_by_subject ON deferred_events (queue, subject, number);
      CREATE INDEX scheduled_by_number ON deferred_events (queue, number) WHERE due_ms IS NOT NULL;
      CREATE INDEX scheduled_by_due ON deferred_events (queue, due_ms) WHERE due_ms IS NOT NULL;`,
      { level: 2, additive: 'ALTER TABLE shop_events ADD COLUMN is_continuation INTEGER' },
    ],
  },
  rows: (database, rows) => ({ events: new EventTable(database, rows, rows.application.events) }),
  observe({ events }) {
    events.beginCommand()
    return null
  },
  events: {
    types: ['shop.opened', 'shop.restored'],
    payload: {
      /** For `shop.restored`: the number of the last event that the restored data contains, if any. */
      fork: z.int().min(1),
    },
    load: ({ timelines }, { number }) => ({
      fork:
        timelines.all<ShopTimeline>().find((timeline) => timeline.firstEvent === number)?.forkEvent || null,
    }),
  },
  counters: {
    delivery_attempts_reassigned_total:
      'Emails and webhook requests that this node, as primary, took back from a sender.',
  },
  create: (core) => ({ feed: new EventFeed(core) }),
})
