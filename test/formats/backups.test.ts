/**
 * Restores the backup file of every release with the current code, and checks that the API returns all the
 * data that the release returned. A difference means that a migration or a reader has lost data. Never edit a
 * recorded backup or response; see backups/README.md.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openMemory } from '#node/core/sqlite/open.ts'
import { application } from '#server/modules.ts'
import { extractShopDatabase } from '#test/fixtures/backups.ts'
import { closing } from '#util/closing.ts'
import { addChanges, exchange, openShopAt, readRecording, restoredAtMs } from './backups/exchanges.ts'
import { compatibleRelease, refusedReleases, releases } from './releases.ts'

const recordings = [
  ...releases.map(({ version }) => ({ version, file: `${version}.backup` })),
  // 1.0.0-rc.3 does not rewrite the rows of a shop that began earlier, so their readers have to stay.
  ...refusedReleases.map(({ version }) => ({ version, file: `${version}.migrated.backup` })),
].map((recording) => ({ ...recording, path: join(import.meta.dirname, 'backups', recording.file) }))

/** Returns the schema of a migrated `shop.db` without comments and white space, and its migrations. */
function readSchema(bytes?: Uint8Array) {
  using shop = closing(openMemory('shop.db', application.layout.schemas.shop, bytes))
  const sql = 'SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY name'
  const statements = shop.prepare<[], string>(sql).pluck().all()
  return {
    statements: statements.map((statement) => statement.replaceAll(/--.*|\s/g, '')),
    migrations: shop.prepare('SELECT * FROM migrations').all(),
  }
}

test.for(recordings)(
  'the database in the old backup $file is migrated to the same schema as a new shop’s',
  ({ path }) => {
    expect(readSchema(extractShopDatabase(readFileSync(path)))).toEqual(readSchema())
  },
)

test.for(recordings)(
  'after the old backup $file is restored, the API returns all the data that its release returned',
  async ({ version, path }) => {
    const { exchanges } = readRecording(version)
    await using shop = await openShopAt(restoredAtMs, readFileSync(path))
    for (const recorded of exchanges) {
      const { status, body } = await exchange(shop.fetch, recorded)
      // Where the release failed to read its own rows, this tree must succeed.
      const expected =
        recorded.status === 500
          ? { status: 200 }
          : { status: recorded.status, body: addChanges(version, recorded) }
      // The API only grows, so a response may have more fields. A list must have the same items.
      expect.soft({ status, body }, recorded.route).toMatchObject(expected)
    }
    expect(shop.cluster.violations).toEqual([])
  },
)

test('each CSV export begins with the columns of the previous release, in the same order', async () => {
  const { path, exchanges } = readRecording(compatibleRelease.version)
  const listColumns = (body: unknown): string[] => (Array.isArray(body) ? Object.keys(body[0] ?? {}) : [])
  const exports = exchanges.filter(
    ({ route, body }) => route.includes('/export') && listColumns(body).length > 0,
  )
  expect(exports.length).toBeGreaterThan(10)
  await using shop = await openShopAt(restoredAtMs, readFileSync(path))
  for (const recorded of exports) {
    const columns = listColumns(recorded.body)
    const { body } = await exchange(shop.fetch, recorded)
    expect.soft(listColumns(body).slice(0, columns.length), recorded.route).toEqual(columns)
  }
})
