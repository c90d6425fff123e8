// @module-tag gate

/**
 * The backup file of every release restores into this tree, and the API shows all that the release showed of
 * it. A difference means that a migration or a reader has lost data. Never edit a recording; see
 * backups/README.md.
 */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { exchange, openShopAt, readRecording, restoredAtMs, type Exchange } from './backups/exchanges.ts'
import { releases } from './releases.ts'

/** Returns a recorded body with the changes that were made on purpose since its release. */
function addChanges(version: string, { route, body }: Exchange): unknown {
  if (version === '1.0.0-rc.2' && route === 'GET /api/admin/subscribers/export')
    return (body as { Email: string }[]).map(({ Email: email, ...others }) => ({ email, ...others }))
  if (version !== '1.0.0-rc.1') return body
  if (route === 'GET /api/admin/month-end?month=2026-01') {
    // The balances are now those of January 31. S-000004 was paid, and another order was placed, in February.
    const changed = structuredClone(body) as { balances: { unpaid: { amount: { amount: number } } } }
    changed.balances.unpaid.amount.amount += 1_289 - 13_788
    return changed
  }
  if (route !== 'GET /api/admin/setup') return body
  const { steps } = body as { steps: { id: string }[] }
  const added = steps.some(({ id }) => id === 'alerts') ? [] : [{ id: 'alerts', status: 'open' }]
  return { ...(body as object), steps: [...steps, ...added] }
}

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
