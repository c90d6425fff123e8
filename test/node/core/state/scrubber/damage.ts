import { expect } from 'vitest'
import type { Host } from '#test/sim/machines/host.ts'

/** SQL that changes the title in the stored JSON of every product. */
export const wrongTitle = `UPDATE products SET json = replace(json, '"title":"', '"title":"?')`

/** Changes rows without running triggers, like a failing disk. */
export function damage(host: Host, sql: string): void {
  const { database } = host.stores.connections.shop
  const triggers = database
    .prepare<[], { name: string; sql: string }>("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'")
    .all()
  for (const { name } of triggers) database.exec(`DROP TRIGGER ${name}`)
  expect(database.prepare(sql).run().changes).toBeGreaterThan(0)
  for (const trigger of triggers) database.exec(trigger.sql)
}
