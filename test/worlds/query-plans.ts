import type Database from 'better-sqlite3'

/** Returns the steps of a statement's query plan that read a whole table or index, or sort rows. */
export function findUnboundedSteps(database: Database.Database, sql: string): string[] {
  // As `Connection` does, the plus hides each value from the planner.
  const values: null[] = []
  const text = sql.replaceAll(/'[^']*'|\?/g, (found) =>
    found === '?' && values.push(null) > 0 ? '+?' : found,
  )
  return database
    .prepare<null[], { detail: string }>(`EXPLAIN QUERY PLAN ${text}`)
    .all(...values)
    .map(({ detail }) => detail)
    .filter((step) =>
      /^SCAN (?!CONSTANT|\(subquery|.*VIRTUAL TABLE)|TEMP B-TREE|AUTOMATIC|^SEARCH \w+$/.test(step),
    )
}
