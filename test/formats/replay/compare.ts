/** Applies the same logs with the rules of two trees, and compares results and rows after every entry. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import Database from 'better-sqlite3'
import type { Application } from '../../../node/core/application.ts'
import type { Command } from '../../../node/core/log/commands.ts'
import type { Connection } from '../../../node/core/sqlite/connection.ts'
import type { RecordedLog } from './logs.ts'

/** The state machine of one tree. */
export type Rules = { readonly application: Application } & Pick<
  typeof import('../../../node/core/state/apply.ts') &
    typeof import('../../../node/core/state/shop.ts') &
    typeof import('../../../node/core/sqlite/open.ts') &
    typeof import('../../../node/core/sqlite/connection.ts'),
  'applyEntry' | 'ShopDatabase' | 'openMemory' | 'prepareDatabase' | 'Connection'
>

/** The first entry of a log at which two trees differ. `what` is `result`, or a table and a primary key. */
export type Difference = {
  readonly command: Command
  readonly what: string
  readonly base: unknown
  readonly tree: unknown
}

/** `uncovered` are the base's kinds of commands that succeeded in no log. */
export type Comparison = {
  readonly logs: number
  readonly entries: number
  readonly uncovered: readonly string[]
  readonly differences: readonly Difference[]
}

/** The columns of the base's tables. A later release may add others. */
type Tables = ReadonlyMap<string, { readonly key: readonly string[]; readonly columns: readonly string[] }>

/** These hold results, which are compared without their wording. */
const ignoredTables = ['command_results', 'idempotency_results']

/** Loads the state machine of the tree in `root`. */
export async function loadRules(root: string): Promise<Rules> {
  const files = [
    existsSync(join(root, 'node/modules.ts')) ? 'modules' : 'shop/modules',
    'core/state/apply',
    'core/state/shop',
    'core/sqlite/open',
    'core/sqlite/connection',
  ]
  const load = (file: string) => import(pathToFileURL(join(root, `node/${file}.ts`)).href) as Promise<object>
  const modules = await Promise.all(files.map(load))
  // Yjs would warn of the other tree's copy, with which it shares no object.
  Reflect.deleteProperty(globalThis, '__ $YJS$ __')
  return Object.assign({}, ...modules) as Rules
}

function listTables({ application: { layout }, openMemory }: Rules): Tables {
  const database = openMemory('shop.db', layout.schemas.shop, undefined)
  const names = ['meta', ...Object.keys(layout.tables)].filter((name) => !ignoredTables.includes(name))
  const tables = names.map((name) => {
    const all = database.pragma(`table_info("${name}")`) as { name: string; pk: number }[]
    const key = all.filter(({ pk }) => pk > 0).map((column) => `"${column.name}"`)
    return [
      name,
      { key: key.length > 0 ? key : ['rowid'], columns: all.map((column) => column.name) },
    ] as const
  })
  database.close()
  return new Map(tables)
}

/** One tree's state machine on an image. Triggers add each row that it writes to `written`. */
class Voter {
  readonly #rules: Rules
  readonly #tables: Tables
  readonly #connection: Connection
  readonly #shop: InstanceType<Rules['ShopDatabase']>

  constructor(rules: Rules, image: Uint8Array, tables: Tables, written: Map<string, [string, ...string[]]>) {
    const schema = rules.application.layout.schemas.shop
    const database = rules.prepareDatabase(new Database(Buffer.from(image)), 'shop.db', schema, 'none')
    this.#rules = rules
    this.#tables = tables
    this.#connection = new rules.Connection('shop.db', database)
    this.#shop = new rules.ShopDatabase(rules.application, this.#connection, null)
    database.function('note_write', { varargs: true }, (...row: [string, ...string[]]) => {
      written.set(row.join(' '), row)
      return null
    })
    for (const [name, { key }] of tables)
      for (const event of ['INSERT', 'UPDATE', 'DELETE']) {
        const values = key.map((column) => `${event === 'DELETE' ? 'OLD' : 'NEW'}.${column}`).join(', ')
        database.exec(`CREATE TEMP TRIGGER "${event} ${name}" AFTER ${event} ON "${name}"
          BEGIN SELECT note_write('${name}', ${values}); END`)
      }
  }

  /** Returns the result as JSON would carry it, without an error's wording. Tests may skip `parse`. */
  apply(recorded: Command, index: number, isParsed: boolean): unknown {
    const { application, applyEntry } = this.#rules
    const parsed = isParsed ? application.commands.parse(recorded) : { command: structuredClone(recorded) }
    if ('reason' in parsed) return parsed.reason
    try {
      const { result } = this.#shop.transaction((rows) =>
        applyEntry(application.commands, rows, parsed.command, index),
      )
      return JSON.parse(JSON.stringify({ ...result, message: undefined }))
    } catch {
      return 'an exception'
    }
  }

  /** Returns the cluster's feature level. */
  level(): number {
    return this.#shop.clusterLevel()?.level ?? 1
  }

  readRow([table, ...values]: readonly [string, ...string[]]): unknown {
    const { key, columns } = this.#tables.get(table)!
    const where = key.map((column) => `${column} IS ?`).join(' AND ')
    const sql = `SELECT "${columns.join('", "')}" FROM "${table}" WHERE ${where}`
    return this.#connection.one(sql, ...values) ?? null
  }

  [Symbol.dispose](): void {
    this.#shop.close()
  }
}

/** Returns whether `tree` equals `base`, apart from additional fields, which a result may get. */
function extendsResult(base: unknown, tree: unknown): boolean {
  if (typeof base !== 'object' || typeof tree !== 'object' || base === null || tree === null)
    return base === tree
  if (Array.isArray(base) && base.length !== Reflect.get(tree, 'length')) return false
  return Object.entries(base).every(([name, value]) => extendsResult(value, Reflect.get(tree, name)))
}

/** Replays each log until it ends, leaves the base's feature level, or the trees differ. */
export function compareLogs(base: Rules, tree: Rules, logs: Iterable<RecordedLog>): Comparison {
  const tables = listTables(base)
  const { commands } = base.application
  const uncovered = new Set(commands.byKind.keys())
  const counts = { logs: 0, entries: 0 }

  function findDifference({ image, entries }: RecordedLog): Difference | null {
    const written = new Map<string, [string, ...string[]]>()
    using before = new Voter(base, image, tables, written)
    using after = new Voter(tree, image, tables, written)
    for (const { command, index } of entries) {
      // A test of upgrades pretends to have the next level, whose rules only a later tree has.
      if (before.level() > commands.featureLevel) break
      counts.entries += 1
      written.clear()
      const isParsed = 'command' in commands.parse(command)
      const results = {
        base: before.apply(command, index, isParsed),
        tree: after.apply(command, index, isParsed),
      }
      if (extendsResult({ ok: true }, results.base)) uncovered.delete(command.body.kind)
      if (!extendsResult(results.base, results.tree)) return { command, what: 'result', ...results }
      for (const [what, row] of written) {
        const rows = { base: before.readRow(row), tree: after.readRow(row) }
        if (!isDeepStrictEqual(rows.base, rows.tree)) return { command, what, ...rows }
      }
    }
    return null
  }

  const differences: Difference[] = []
  for (const log of logs) {
    counts.logs += 1
    const difference = findDifference(log)
    if (difference !== null) differences.push(difference)
  }
  return { ...counts, uncovered: [...uncovered], differences }
}
