/** The other tables of `shop.db`, on files and in memory. */

import { describe, expect, test } from 'vitest'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { AccountRecord } from '#node/shop/accounts/account.ts'
import { encodeProduct } from '#node/shop/catalog/canonical.ts'
import type { CatalogHistoryEntry } from '#node/shop/catalog/product.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  handle,
  intent,
  orderId,
  otherUser,
  product,
  put,
  tag,
  user,
  variant,
  storageBackends,
  variantId,
} from '#test/fixtures/stores.ts'
import { SoukError } from '#util/errors.ts'
import type { CommandId, Digest, MemberId, Sku, UserId } from '#util/ids.ts'

describe.each(storageBackends)('ShopStore tables in %s', (_kind, createBackend) => {
  test('a stored product is read back unchanged, and its current variants can be looked up by id', () => {
    const { shop } = createBackend().open()
    const one = product('lamp', 1, {
      title: 'Lamp',
      images: [{ src: 'a.jpg', alt: '' }],
      variants: [variant('s1', 300), { ...variant('s2', 200), title: 'Red' }],
    })
    put(shop, one)
    expect(shop.products.text(one.handle)).toBe(JSON.stringify(encodeProduct(one)))
    expect(shop.products.get(one.handle)).toEqual(one)
    const expected = { handle: 'lamp', title: 'Lamp', variantTitle: 'Red', image: 'a.jpg', price: 200 }
    expect(shop.variants.get(variantId('s2'))).toEqual({ ...expected, id: 's2', sku: 's2', status: 'active' })
    put(shop, { ...one, variants: [variant('s1')], images: [], status: 'draft' })
    expect(shop.variants.get(variantId('s2'))).toBeNull()
    expect(shop.variants.get(variantId('s1'))).toMatchObject({ image: null, status: 'draft', price: 1_000 })
    expect(shop.variants.findOwner(variantId('s1'))).toBe('lamp')
    shop.transaction((tables) => tables.products.delete(one.handle))
    expect(shop.variants.findOwner(variantId('s1'))).toBeNull()
    expect(shop.products.text(one.handle)).toBeNull()
  })

  test('a variant that moves to another product within one transaction belongs to the new product', () => {
    const { shop } = createBackend().open()
    put(shop, product('a', 1, { variants: [variant('s1')] }))
    put(shop, product('b', 2, { variants: [variant('s1')] }), product('a', 2, { variants: [variant('s2')] }))
    expect(shop.variants.findOwner(variantId('s1'))).toBe('b')
    expect(shop.variants.findOwner(variantId('s2'))).toBe('a')
  })

  test('the catalog versions retained for lagging members are bounded in number and in size', () => {
    const { shop } = createBackend().open()
    const digest = '0'.repeat(64) as Digest
    const record = (version: number, text = '') => ({
      version,
      previousDigest: digest,
      digest,
      changes: [
        { handle: handle('a'), product: text === '' ? null : product('a', version, { description: text }) },
      ],
    })
    shop.transaction((tables) => {
      for (let version = 1; version <= 2_010; version += 1) tables.versions.append(record(version))
      tables.versions.setCurrent({ version: 2_010, digest })
      tables.versions.dropOldest()
    })
    expect(shop.versions.after(2_010, 1_000)).toEqual([])
    expect(shop.versions.after(2_008, 1_000_000)).toEqual([record(2_009), record(2_010)])
    expect(shop.versions.after(2_000, 1)).toEqual([record(2_001)])
    expect(shop.versions.after(5, 1_000)).toBeNull()
    shop.transaction((tables) => {
      const text = 'x'.repeat(1024 * 1024)
      for (let version = 2_011; version <= 2_080; version += 1) tables.versions.append(record(version, text))
      tables.versions.setCurrent({ version: 2_080, digest })
      tables.versions.dropOldest()
    })
    expect(shop.versions.after(2_010, 1_000)).toBeNull()
    expect(shop.versions.after(2_079, 1_000)).toHaveLength(1)
  })

  test('the size of the retained catalog versions follows appended, replaced and rolled-back versions', () => {
    const { shop } = createBackend().open()
    const append = (version: number, text: string) => shop.versions.append({ version, text })
    const measure = (text: string) => JSON.stringify({ version: 1, text }).length
    append(1, 'a')
    expect(shop.versions.sizeBytes()).toBe(measure('a'))
    append(2, 'bb')
    expect(shop.versions.sizeBytes()).toBe(measure('a') + measure('bb'))
    append(1, 'ccc')
    const fail = () => {
      append(3, 'dddd')
      throw new Error(`${shop.versions.sizeBytes()} bytes`)
    }
    expect(() => shop.transaction(fail)).toThrow(`${measure('ccc') + measure('bb') + measure('dddd')} bytes`)
    expect(shop.versions.sizeBytes()).toBe(measure('ccc') + measure('bb'))
  })

  test('catalog versions that a snapshot reader still needs are retained beyond the limit', () => {
    const { shop } = createBackend().open()
    const digest = '0'.repeat(64) as Digest
    shop.versions.readers.add(() => 5)
    shop.transaction((tables) => {
      for (let version = 1; version <= 2_010; version += 1)
        tables.versions.append({ version, previousDigest: digest, digest, changes: [] })
      tables.versions.setCurrent({ version: 2_010, digest })
      tables.versions.dropOldest()
    })
    expect(shop.versions.after(5, 1)?.[0]?.version).toBe(6)
    expect(shop.versions.after(4, 1)).toBeNull()
  })

  test('the catalog’s change history is listed newest first, in pages, and can be filtered by product', () => {
    const backend = createBackend()
    const stores = backend.open()
    const entry = (version: number, name: string): CatalogHistoryEntry => ({
      version,
      at: '2026-01-01T00:00:00.000Z',
      by: 'ada',
      node: null,
      handle: handle(name),
      change: 'updated',
      fields: [{ field: 'title', before: null, after: 'Lamp' }],
    })
    stores.shop.transaction((tables) => tables.history.append([entry(1, 'a'), entry(1, 'b')]))
    stores.shop.transaction((tables) => tables.history.append([entry(2, 'a')]))
    const { shop } = backend.reopen(stores)
    const first = shop.history.page({ limit: 2 })
    expect(first.items).toEqual([entry(2, 'a'), entry(1, 'b')])
    expect(shop.history.page({ limit: 2, cursor: first.next as string })).toEqual({
      items: [entry(1, 'a')],
      next: null,
    })
    expect(shop.history.page({ handle: handle('a'), limit: 9 }).items).toEqual([entry(2, 'a'), entry(1, 'a')])
    expect(() => shop.history.page({ limit: 2, cursor: 'nonsense' })).toThrow(SoukError)
  })

  test('orders, their sold cart entries and their updates survive a reopen, and an order’s personal data can be erased', () => {
    const backend = createBackend()
    const stores = backend.open()
    const order = (number: number, of: UserId, more: Partial<OrderRecord> = {}): OrderRecord => ({
      id: orderId(number),
      number: `S-${number}`,
      user: of,
      status: 'placed',
      bodyHash: 'b',
      currency: 'USD',
      lines: [],
      total: 0,
      catalogVersion: 1,
      createdAt: '2026-01-01T00:00:00.000Z',
      history: [{ status: 'placed', at: '2026-01-01T00:00:00.000Z', by: 'system' }],
      ...more,
    })
    const private_ = { contact: { name: 'Ada', email: 'ada@example.com' }, note: 'ring twice' }
    stores.shop.transaction((tables) => {
      expect(tables.orders.nextNumber()).toBe('S-000001')
      expect(tables.orders.nextNumber()).toBe('S-000002')
      for (let number = 1; number <= 5; number += 1) {
        const of = number % 2 === 0 ? otherUser : user
        tables.orders.insert(order(number, of, private_), 10 + number, [tag(`t${number}`)])
        tables.orders.insertSold(tag(`t${number}`), 10 + number)
      }
      tables.orders.update(order(2, otherUser, { status: 'shipped' }), 20, 'changed')
    })
    const { shop } = backend.reopen(stores)
    expect(shop.orders.get(orderId(1))).toEqual(order(1, user, private_))
    expect(shop.orders.soldTo(tag('t1'))).toBe(orderId(1))
    expect(shop.orders.soldTo(tag('t9'))).toBeNull()
    expect(shop.orders.getSoldTags(orderId(1))).toEqual([tag('t1')])
    expect(shop.orders.getSoldTags(orderId(9))).toEqual([])
    // The table itself enforces that a cart entry is sold only once.
    expect(() => shop.transaction((tables) => tables.orders.insertSold(tag('t1'), 12))).toThrow(/UNIQUE/)
    expect(shop.orders.soldTo(tag('t1'))).toBe(orderId(1))
    const first = shop.orders.page({ limit: 2 })
    expect(first.items.map((one) => one.id)).toEqual([orderId(5), orderId(4)])
    const second = shop.orders.page({ limit: 10, cursor: first.next ?? '' })
    expect(second.items.map((one) => one.id)).toEqual([orderId(3), orderId(2), orderId(1)])
    expect(second.next).toBeNull()
    expect(
      shop.orders.page({ limit: 9, user: otherUser, status: 'shipped' }).items.map((one) => one.id),
    ).toEqual([orderId(2)])
    expect(() => shop.orders.page({ limit: 1, cursor: 'abc' })).toThrow(SoukError)
    expect(
      shop.orders
        .updatesSince(13, 2)
        .map((notice) => [notice.index, notice.order, notice.status, notice.tags]),
    ).toEqual([
      [14, orderId(4), 'placed', ['t4']],
      [15, orderId(5), 'placed', ['t5']],
    ])
    expect(shop.orders.updatesSince(15, 9)).toMatchObject([
      { index: 20, order: orderId(2), status: 'shipped', user: otherUser },
    ])
    expect(shop.orders.newestIndex()).toBe(20)
    expect(shop.orders.state().count).toBe(5)
    shop.transaction((tables) => tables.orders.erasePersonalData(orderId(1)))
    expect(shop.orders.get(orderId(1))).toEqual(order(1, user))
    expect(shop.orders.get(orderId(2))?.note).toBe('ring twice')
  })

  test('orders can be filtered by number, words and time, in pages that neither skip nor repeat an order', () => {
    const { shop } = createBackend().open()
    const at = (number: number): string => new Date(Date.UTC(2026, 0, 1) + (number % 7) * 1_000).toISOString()
    const order = (number: number): OrderRecord => ({
      id: orderId(number),
      number: number % 5 === 0 ? null : `S-${number}`,
      user,
      status: number % 5 === 0 ? 'refused' : 'placed',
      bodyHash: 'b',
      currency: 'USD',
      lines: [
        {
          variant: variantId(`v${number % 3}`),
          sku: `SKU-${number % 3}` as Sku,
          title: number % 2 === 0 ? 'Lamp' : 'Stuhl',
          quantity: 1,
          unitPrice: 5,
        },
      ],
      total: 5,
      catalogVersion: 1,
      createdAt: at(number),
      history: [{ status: 'placed', at: '2026-01-01T00:00:00.000Z', by: 'system' }],
      ...(number === 30 ? { note: 'Ring "twice" 100%_' } : {}),
      ...(number === 31 ? { contact: { email: 'Ada@Example.test' } } : {}),
    })
    const all = Array.from({ length: 60 }, (_, index) => order(index + 1))
    shop.transaction((tables) => {
      for (const [index, one] of all.entries()) tables.orders.insert(one, index + 1, [])
    })
    type Filter = Omit<Parameters<typeof shop.orders.page>[0], 'limit' | 'cursor'>
    const walk = (filter: Filter, limit: number): string[] => {
      const ids: string[] = []
      let cursor: string | undefined
      do {
        const page = shop.orders.page({ ...filter, limit, ...(cursor === undefined ? {} : { cursor }) })
        expect(page.items.length).toBeLessThanOrEqual(limit)
        ids.push(...page.items.map(({ id }) => id))
        cursor = page.next ?? undefined
      } while (cursor !== undefined)
      return ids
    }
    const newest = [...all].reverse()
    const byTime = [...all].sort((a, b) =>
      a.createdAt === b.createdAt ? (a.id < b.id ? 1 : -1) : a.createdAt < b.createdAt ? 1 : -1,
    )
    const cases: [Filter, OrderRecord[]][] = [
      [{}, newest],
      [{ number: 'S-7' }, newest.filter(({ number }) => number === 'S-7')],
      [{ number: 'S-5' }, []],
      [{ q: 'LAMP' }, newest.filter(({ lines }) => lines[0]?.title === 'Lamp')],
      [
        { q: 'sku-2', status: 'refused' },
        newest.filter((one) => one.status === 'refused' && one.lines[0]?.sku === 'SKU-2'),
      ],
      [{ q: 'ring "twice" 100%_' }, [order(30)]],
      [{ q: 'ada@example' }, [order(31)]],
      [{ q: 'placed' }, []],
      [{ from: at(2), to: at(5) }, byTime.filter(({ createdAt }) => createdAt >= at(2) && createdAt < at(5))],
      [{ from: at(6) }, byTime.filter(({ createdAt }) => createdAt >= at(6))],
      [
        { to: at(1), user, q: 'lamp' },
        byTime.filter((one) => one.createdAt < at(1) && one.lines[0]?.title === 'Lamp'),
      ],
      [{ user: 'u2' as typeof user }, []],
    ]
    for (const [filter, wanted] of cases)
      for (const limit of [1, 4, 200]) expect(walk(filter, limit)).toEqual(wanted.map(({ id }) => id))
    const { next } = shop.orders.page({ limit: 1 })
    expect(() => shop.orders.page({ limit: 1, from: at(1), cursor: next ?? '' })).toThrow(SoukError)
  })

  test('accounts, members, command results and meta values survive a reopen', () => {
    const backend = createBackend()
    const stores = backend.open()
    const account: AccountRecord = { id: user, email: 'Ada@Example.com', passwordHash: 'h', createdAt: 'now' }
    const member = (id: string, joinedIndex: number): MemberRecord =>
      ({
        id,
        node: id,
        url: 'http://a',
        p2p: 'a:1',
        eligible: true,
        draining: false,
        capacity: 1,
        joinedIndex,
      }) as MemberRecord
    stores.shop.transaction((tables) => {
      tables.accounts.put(account)
      for (const [id, index] of [
        ['m2', 2],
        ['m1', 1],
        ['m3', 3],
      ] as const)
        tables.members.put(member(id, index))
      tables.members.remove('m3' as MemberId)
      tables.members.setVersion(4)
      tables.currency.set({ code: 'EUR', digits: 2 })
      tables.results.put('c1' as CommandId, 1, { ok: true, value: 1 })
      tables.results.put('c2' as CommandId, 200_000, { ok: false, code: 'conflict', message: 'no', data: {} })
    })
    stores.shop.setReplicationMode('log')
    stores.shop.setApplied({ index: 5, term: 2, config: { voters: ['m1' as MemberId], learners: [] } })
    const { shop } = backend.reopen(stores)
    expect(shop.accounts.byEmail('ADA@example.COM ')).toEqual(account)
    expect(shop.members.all().map((one) => one.id)).toEqual(['m1', 'm2'])
    expect(shop.members.removed()).toEqual(['m3'])
    expect(shop.members.version()).toBe(4)
    expect(shop.currency.code()).toBe('EUR')
    expect(shop.results.get('c1' as CommandId)).toEqual({ ok: true, value: 1 })
    expect(shop.replicationMode()).toBe('log')
    expect(shop.applied().index).toBe(5)
    expect(shop.applied().config.voters).toEqual(['m1'])
    shop.transaction((tables) => tables.results.put('c3' as CommandId, 200_001, { ok: true, value: 3 }))
    expect(shop.results.get('c1' as CommandId)).toBeNull()
    expect(shop.results.get('c2' as CommandId)).toMatchObject({ ok: false, code: 'conflict' })
  })

  test('an erased account can’t be found after a reopen, and erasures are listed in log order', () => {
    const backend = createBackend()
    const stores = backend.open()
    const account = (id: UserId): AccountRecord => ({
      id,
      email: `${id}@example.com`,
      passwordHash: 'h',
      createdAt: 'now',
    })
    stores.shop.transaction((tables) => {
      for (const id of [user, otherUser]) tables.accounts.put(account(id))
      tables.accounts.delete(user, 7)
      tables.accounts.setDigest('ab'.repeat(32) as Digest)
    })
    stores.shop.transaction((tables) => tables.accounts.delete(otherUser, 9))
    const { shop } = backend.reopen(stores)
    expect(shop.accounts.get(user)).toBeNull()
    expect(shop.accounts.byEmail(`${user}@example.com`)).toBeNull()
    expect(shop.accounts.isErased(user)).toBe(true)
    expect(shop.accounts.isErased('u-else' as UserId)).toBe(false)
    expect(shop.accounts.erasedIndex()).toBe(9)
    expect(shop.accounts.newestIndex()).toBe(9)
    expect(shop.accounts.erasedSince(0, 9)).toEqual([
      { index: 7, user },
      { index: 9, user: otherUser },
    ])
    expect(shop.accounts.erasedSince(0, 1)).toEqual([{ index: 7, user }])
    expect(shop.accounts.erasedSince(9, 9)).toEqual([])
    expect(shop.accounts.digest()).toBe('ab'.repeat(32))
  })

  test('erasing a user from local.db leaves only a tombstone and the user’s pending orders', () => {
    const backend = createBackend()
    const stores = backend.open()
    const { local } = stores
    for (const one of [user, otherUser]) {
      local.carts.put({
        user: one,
        state: new Uint8Array([1]),
        hash: 'h',
        sequence: 1,
        isUnfinished: false,
      })
      const assignment = { epoch: 1, home: 'm1' as MemberId }
      local.assignments.put({ user: one, assignment, lastActiveAtMs: 1 })
      const sent = intent({
        id: orderId(one === user ? 1 : 2),
        user: one,
        contact: { name: 'Ada' },
        note: 'n',
      })
      local.outbox.put({ order: sent.id, user: one, intent: sent, createdAtMs: 1 })
    }
    local.revocations.revoke([{ id: 't', expiresAtMs: 50 }], { isInLog: true })
    local.eraseUser(user)
    local.eraseUser(user)
    const again = backend.reopen(stores).local
    expect(again.carts.head(user)).toBeNull()
    expect(again.assignments.get(user)).toBeNull()
    expect(again.isErased(user)).toBe(true)
    expect(again.outbox.get(orderId(1))?.intent.contact).toEqual({ name: 'Ada' })
    expect(again.carts.head(otherUser)?.hash).toBe('h')
    expect(again.assignments.get(otherUser)?.user).toEqual(otherUser)
    expect(again.isErased(otherUser)).toBe(false)
    expect(again.outbox.get(orderId(2))?.intent.note).toBe('n')
    const isOver = (id: string, one: UserId, since: number): boolean =>
      again.revocations.has({ id, user: one, since })
    expect(isOver('x', user, 99)).toBe(true)
    expect(isOver('x', otherUser, 0)).toBe(false)
    expect(isOver('t', otherUser, 0)).toBe(true)
    // A lower index that arrives later does not undo the revocation.
    for (const index of [60, 50]) again.revocations.revokeBefore(otherUser, index)
    expect(isOver('x', otherUser, 59)).toBe(true)
    expect(isOver('x', otherUser, 60)).toBe(false)
  })

  test('a non-voter that starts to apply the log from its first entry first clears the rows that it had copied', () => {
    const backend = createBackend()
    const stores = backend.open()
    stores.shop.transaction((tables) => {
      tables.currency.set({ code: 'EUR', digits: 2 })
      tables.members.setVersion(4)
      tables.members.remove('m3' as MemberId)
    })
    stores.shop.setReplicationMode('broadcast')
    stores.shop.startFromLog()
    const { shop } = backend.reopen(stores)
    const { members } = shop
    const state = [shop.replicationMode(), shop.currency.code(), members.version(), members.removed()]
    expect(state).toEqual(['log', null, 0, []])
    const before = shop.diverged()
    shop.setDiverged('rows differ')
    expect(before).toBeNull()
    expect(shop.diverged()).toBe('rows differ')
  })
})
