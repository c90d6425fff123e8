/** Rows of `shop.db` that expire by cluster time, tested on files and in memory. */

import { describe, expect, test } from 'vitest'
import type { AccountRecord } from '#node/shop/accounts/account.ts'
import { otherUser, user, storageBackends } from '#test/fixtures/stores.ts'
import type { CommandId, UserId } from '#util/ids.ts'

describe.each(storageBackends)('ShopDatabase, expiry in %s', (_kind, createBackend) => {
  test('lists account logouts and revoked tokens in log order, and drops tokens that have expired', () => {
    const backend = createBackend()
    const stores = backend.open()
    const account = (id: UserId, sessionsSince: number): AccountRecord =>
      ({ id, email: `${id}@x`, passwordHash: 'h', createdAt: 'now', sessionsSince }) as AccountRecord
    const notice = (index: number) => ({ index, tokens: [{ id: `t${index}`, expiresAtMs: index * 10 }] })
    stores.shop.transaction((tables) => {
      tables.accounts.put(account(user, 7))
      tables.accounts.put(account(otherUser, 3))
      for (const index of [4, 5, 6]) tables.accounts.appendRevoked(notice(index))
      tables.accounts.dropRevokedBefore(45)
    })
    const { shop } = backend.reopen(stores)
    expect(shop.accounts.loggedOutSince(0, 9)).toEqual([
      { index: 3, user: otherUser },
      { index: 7, user },
    ])
    expect(shop.accounts.loggedOutSince(3, 9).length).toBe(1)
    expect(shop.accounts.loggedOutSince(0, 1).length).toBe(1)
    expect(shop.accounts.revokedSince(0, 9)).toEqual([notice(5), notice(6)])
    expect(shop.accounts.revokedSince(5, 9)).toEqual([notice(6)])
  })

  test('retains a command’s result for a day of cluster time, unless its savepoint was rolled back', () => {
    const backend = createBackend()
    const stores = backend.open()
    const dayMs = 86_400_000
    const [first, second, third] = ['c1', 'c2', 'c3'] as CommandId[] as [CommandId, CommandId, CommandId]
    stores.shop.transaction((tables) => {
      tables.setClusterTimeMs(dayMs)
      tables.results.putForDay(first, tables.clusterTimeMs(), { ok: true, value: 1 })
      const failing = (): void => {
        tables.results.putForDay(second, tables.clusterTimeMs(), { ok: true, value: 2 })
        throw new Error('undone')
      }
      expect(() => tables.transaction(failing)).toThrow('undone')
    })
    const { shop } = backend.reopen(stores)
    expect(shop.clusterTimeMs()).toEqual(dayMs)
    expect(shop.results.hasDayCapacity(shop.clusterTimeMs())).toBe(true)
    expect(shop.results.get(first)).toEqual({ ok: true, value: 1 })
    expect(shop.results.get(second)).toBeNull()
    shop.transaction((tables) => {
      tables.setClusterTimeMs(2 * dayMs)
      tables.results.putForDay(third, tables.clusterTimeMs(), { ok: true, value: 3 })
    })
    expect(shop.results.get(first)).toBeNull()
    expect(shop.results.get(third)).toEqual({ ok: true, value: 3 })
  })
})
