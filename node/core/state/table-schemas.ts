/**
 * Reads the schema of `shop.db` from its migrations, and checks that the log can carry its rows from one
 * release to any later one. See "Migrations" in docs/internals/compatibility.md.
 */

import type { Migration, TableSchemas } from '#node/core/sqlite/migrations.ts'
import { openMemory, type Schema } from '#node/core/sqlite/open.ts'
import { assert } from '#util/errors.ts'

type Column = { table: string; name: string; isKey: number; defaultSql: string }

const columnsSql = `SELECT t.name AS "table", c.name, c.pk > 0 AS isKey,
    ifnull(c.dflt_value, 'NULL') AS defaultSql
  FROM sqlite_schema t, pragma_table_info(t.name) c
  WHERE t.type = 'table' AND t.name <> 'migrations' ORDER BY t.name, c.pk = 0, c.pk, c.cid`
/**
 * Finds triggers, foreign keys and AUTOINCREMENT, which write rows implicitly. They are forbidden, because a
 * log entry already contains those rows, and applying it would write them a second time.
 */
const writersSql = `SELECT name FROM sqlite_schema t WHERE type = 'trigger' OR name = 'sqlite_sequence'
  OR EXISTS (SELECT 1 FROM pragma_foreign_key_list(t.name))`
/**
 * Matches the statements that an additive migration may contain. Their result is the same whether they run
 * before or after any log entry.
 */
const additivePattern = /^(CREATE TABLE \S+ ?\(|(CREATE|DROP) INDEX |ALTER TABLE \S+ ADD COLUMN |$)/i

function getLevel(migration: Migration): number {
  return typeof migration === 'string' ? 1 : (migration.level ?? 1)
}

function checkAdditive(module: string, sql: string): void {
  const code = sql.replaceAll(/--.*|'[^']*'/g, '').replaceAll(/\s+/g, ' ')
  for (const statement of code.split(';').map((each) => each.trim()))
    assert(
      additivePattern.test(statement),
      `a migration of module ${module} is not additive; let a command change the rows: ${statement}`,
    )
}

function readColumns(schema: Schema): Column[] {
  const database = openMemory(schema.title, schema, undefined)
  const columns = database.prepare<[], Column>(columnsSql).all()
  const writer = database.prepare<[], string>(writersSql).pluck().get()
  database.close()
  assert(writer === undefined, `${schema.title} has a trigger, a foreign key or AUTOINCREMENT: ${writer}`)
  return columns
}

function limitToLevel(schema: Schema, level: number): Schema {
  const lists = Object.entries(schema.migrations).map(
    ([module, steps]) => [module, steps.filter((step) => getLevel(step) <= level)] as const,
  )
  return { ...schema, migrations: Object.fromEntries(lists) }
}

/**
 * Returns the tables of a schema, with the feature level that has added each column.
 *
 * @throws InvariantError if an additive migration changes rows, a table has no primary key, or a migration
 * creates a trigger. Modules must declare triggers in their `triggers` property instead.
 */
export function readTableSchemas(schema: Schema): TableSchemas {
  for (const [module, steps] of Object.entries(schema.migrations))
    for (const step of steps) if (typeof step !== 'string') checkAdditive(module, step.additive)
  const levels = [...new Set(Object.values(schema.migrations).flat().map(getLevel))].sort((a, b) => a - b)
  const newest = levels.pop() ?? 1
  const addedAt = new Map<string, number>()
  for (const level of levels)
    for (const { table, name } of readColumns(limitToLevel(schema, level)))
      addedAt.getOrInsert(`${table}.${name}`, level)
  const tables = [...Map.groupBy(readColumns(schema), ({ table }) => table)].map(([table, all]) => {
    const key = all.filter(({ isKey }) => isKey === 1).map(({ name }) => name)
    assert(key.length > 0, `table ${table} has no primary key`)
    const columns = all.map(({ name, defaultSql }) => ({
      name,
      defaultSql,
      level: addedAt.get(`${table}.${name}`) ?? newest,
    }))
    return [table, { key, columns }] as const
  })
  return Object.fromEntries(tables)
}
