/**
 * The backup file of every release restores into this tree, and the API shows all that the release showed of
 * it. A difference means that a migration or a reader has lost data. Never edit a recording; see
 * backups/README.md.
 */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { addChanges, exchange, openShopAt, readRecording, restoredAtMs } from './backups/exchanges.ts'
import { releases } from './releases.ts'

test.for(releases)('a backup file of $version restores with everything that it held', async ({ version }) => {
  const { path, exchanges } = readRecording(version)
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
})
