/**
 * A complete module that is no part of the shop: named counters, changed through the log and readable on
 * every node.
 */

import { z } from 'zod'
import { defineApplication } from '#node/core/application.ts'
import { tableChanges } from '#node/core/cluster/changes.ts'
import { command, defineModule, query, succeeded, type Database } from '#node/core/module.ts'
import type { CommandId, LogIndex } from '#util/ids.ts'

const nameSchema = z.string().max(40)
const rowSchema = z.object({ name: nameSchema, value: z.int(), revision: z.int() })
type Row = z.infer<typeof rowSchema>

function createTable({ connection }: Database) {
  return {
    get: (name: string): number =>
      connection.one<Row>('SELECT * FROM tallies WHERE name = ?', name)?.value ?? 0,
    put: ({ name, value, revision }: Row): void =>
      void connection.run('INSERT OR REPLACE INTO tallies VALUES (?, ?, ?)', name, value, revision),
    newestIndex: (): LogIndex =>
      connection.one<Row>('SELECT * FROM tallies ORDER BY revision DESC LIMIT 1')?.revision ?? 0,
    since: (afterIndex: LogIndex, limit: number): Row[] =>
      connection.all('SELECT * FROM tallies WHERE revision > ? ORDER BY revision LIMIT ?', afterIndex, limit),
  }
}
type Rows = { readonly tallies: ReturnType<typeof createTable> }

const increment = command('counter.increment', {
  level: 1,
  body: z.object({ name: nameSchema }),
  apply({ tallies }: Rows, { name }, { index }) {
    const value = tallies.get(name) + 1
    tallies.put({ name, value, revision: index })
    return succeeded(value)
  },
})

const read = query('counter', { level: 1, request: z.object({ name: nameSchema }), response: z.int() })

const counterChanges = tableChanges({
  kind: 'counters',
  label: 'counters',
  field: 'countersIndex',
  rpc: 'counter-changes',
  row: rowSchema,
  pageSize: 100,
})

const counterModule = defineModule({
  name: 'counter',
  tables: { tallies: 'every-node' },
  meta: {},
  migrations: {
    shop: ['CREATE TABLE tallies (name TEXT PRIMARY KEY, value INTEGER, revision INTEGER) WITHOUT ROWID'],
  },
  rows: (database) => ({ tallies: createTable(database) }),
  commands: [increment],
  changes: [counterChanges],
  create({ log, changes, stores }) {
    const { tallies } = stores.shop
    changes.replicate(counterChanges, tallies)
    log.handleQuery(read, ({ name }) => tallies.get(name))
    return {
      counter: {
        /** Adds one, at most once per `id`, and returns the new value. */
        increment: (name: string, id: string) => log.propose(increment, id as CommandId, { name }),
        /** A linearizable read. */
        read: (name: string) => log.query(read, { name }),
        /** Reads this node's replica, which may lag. */
        readLocal: (name: string) => tallies.get(name),
      },
    }
  },
})

/** An application with only the counter module. */
export const application = defineApplication({ featureLevel: 1, modules: [counterModule] })
