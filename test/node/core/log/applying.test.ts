/** How one voter treats an entry that it cannot apply. `state/failed-entries.test.ts` has whole clusters. */

import { describe, expect, test } from 'vitest'
import type { Command, AppliedEntry } from '../../../../node/core/log/commands.ts'
import { Applier } from '../../../../node/core/state/applier.ts'
import { application } from '../../../../node/modules.ts'
import type { AccountRecord } from '../../../../node/shop/accounts/account.ts'
import { SoukError, StorageError } from '../../../../node/util/errors.ts'
import type { CommandId } from '../../../../node/util/ids.ts'
import { Metrics } from '../../../../node/util/metrics.ts'
import {
  fields,
  memberJoin,
  memoryStores,
  replace,
  user,
  withStubs,
  type OpenedStores,
  type ShopDatabase,
  type CommandBody,
} from '../../../fixtures/stores.ts'

const begin: CommandBody = {
  kind: 'cluster.create',
  currency: 'USD',
  currencyDigits: 2,
  member: memberJoin('n1'),
}
const account: AccountRecord = { id: user, email: 'a@b.org', passwordHash: 'x', createdAt: '' }

function encodeEntry(id: string, body: CommandBody): string {
  const command: Command = { v: 1, id: id as CommandId, atMs: 1, clusterTimeMs: 5_000, body }
  return JSON.stringify(command)
}

function catalogChange(name: string, tags: string[] = []): CommandBody {
  return { kind: 'catalog.write', by: 'test', changes: [replace(name, fields(name, { tags }))] }
}

/**
 * Two distinct strings in JavaScript that SQLite stores identically, because UTF-8 has no lone surrogates.
 */
const collidingInSqlite = ['\ud800', '\ud801']

type Fixture = {
  stores: OpenedStores
  errors: string[]
  apply: (data: string[], shop?: ShopDatabase) => AppliedEntry[]
  applier: Applier | null
}

function createFixture(): Fixture {
  const stores = memoryStores()
  const errors: string[] = []
  const nothing = (): void => undefined
  const logger = {
    debug: nothing,
    info: nothing,
    warn: nothing,
    error: (_data: object, message: string) => void errors.push(message),
  }
  const made: Fixture = {
    stores,
    errors,
    applier: null,
    apply: (data, shop = stores.shop) => {
      const first = stores.log.lastIndex() + 1
      const append = data.map((text, place) => ({
        index: first + place,
        term: 1,
        kind: 'command' as const,
        data: text,
      }))
      stores.log.persist({ hardState: null, truncateFrom: null, append })
      made.applier = new Applier({
        commands: application.commands,
        log: stores.log,
        shop,
        logger,
        metrics: new Metrics(),
      })
      return [...made.applier.replay(stores.log.lastIndex())]
    },
  }
  return made
}

/** Returns the shop database, with writes to `table` throwing `error`. */
function failing(stores: OpenedStores, table: 'products' | 'history', error: unknown): ShopDatabase {
  const { shop } = stores
  const throws = (): never => {
    throw error
  }
  const own =
    table === 'products'
      ? { products: withStubs(shop.products, { put: throws }) }
      : { history: withStubs(shop.history, { append: throws }) }
  const wrapped: ShopDatabase = withStubs(shop, {
    ...own,
    transaction: <T>(work: (rows: ShopDatabase) => T): T => shop.transaction(() => work(wrapped)),
  })
  return wrapped
}

describe('an entry that a replay cannot apply', () => {
  test('is rejected with a result and logged once if it holds malformed text', () => {
    const { stores, errors, apply } = createFixture()
    const bad = encodeEntry('bad', catalogChange('lamp', collidingInSqlite))
    const applied = apply([encodeEntry('begin', begin), bad, encodeEntry('good', catalogChange('chair'))])
    expect(applied.map(({ outcome }) => outcome?.result)).toMatchObject([
      { ok: true },
      { ok: false },
      { ok: true },
    ])
    expect(stores.shop.results.get('bad' as CommandId)).toMatchObject({ ok: false, code: 'conflict' })
    expect(stores.shop.versions.current().version).toBe(1)
    expect(stores.shop.applied().index).toBe(3)
    expect(errors).toHaveLength(1)
    expect(apply([bad])[0]?.outcome?.result.ok).toBe(false)
  })

  test('changes nothing if it violates a constraint, and its neighbors are applied', () => {
    const { stores, errors, apply } = createFixture()
    apply([encodeEntry('begin', begin)])
    // Recreate an erased account, so that erasing it again violates a constraint.
    stores.shop.transaction((tables) => {
      tables.accounts.delete(user, 1)
      tables.accounts.put(account)
    })
    const erase: CommandBody = { kind: 'account.erase', user, previousHash: account.passwordHash }
    const applied = apply([
      encodeEntry('before', catalogChange('lamp')),
      encodeEntry('erase', erase),
      encodeEntry('after', catalogChange('chair')),
    ])
    expect(applied.map(({ outcome }) => outcome?.result)).toMatchObject([
      { ok: true },
      { ok: false },
      { ok: true },
    ])
    expect(stores.shop.accounts.get(user)).toEqual(account)
    expect(stores.shop.versions.current().version).toBe(2)
    expect(stores.shop.applied().index).toBe(4)
    expect(errors).toHaveLength(1)
  })

  test('is skipped if it holds no command', () => {
    const { stores, errors, apply } = createFixture()
    const nameless = JSON.stringify({ v: 1, body: catalogChange('lamp') })
    apply([encodeEntry('begin', begin), '{"v":', '7', nameless, encodeEntry('good', catalogChange('chair'))])
    expect(stores.shop.versions.current().version).toBe(1)
    expect(stores.shop.applied().index).toBe(5)
    expect(errors).toHaveLength(3)
  })

  test('halts applying if it comes from a newer release', () => {
    for (const newer of [
      { v: 1, id: 'x', atMs: 1, clusterTimeMs: 1, body: { kind: 'moon.rise' } },
      { v: 2, id: 'x', atMs: 1, clusterTimeMs: 1, body: begin },
    ]) {
      const made = createFixture()
      expect(
        made.apply([encodeEntry('begin', begin), JSON.stringify(newer), encodeEntry('x', begin)]),
      ).toHaveLength(1)
      expect(made.applier?.halted).toContain('run a newer release')
    }
  })
})

test('a full disk or a lock does not reject the command: the entry is applied later', () => {
  const errors = [
    new SoukError('disk-full', 'full'),
    Object.assign(new Error('locked'), { code: 'SQLITE_BUSY' }),
  ]
  for (const error of errors) {
    const { stores, apply } = createFixture()
    apply([encodeEntry('begin', begin)])
    expect(() =>
      apply([encodeEntry('lamp', catalogChange('lamp'))], failing(stores, 'products', error)),
    ).toThrow(error)
    expect(stores.shop.applied().index).toBe(1)
    expect(apply([])).toHaveLength(1)
    expect(stores.shop.results.get('lamp' as CommandId)).toMatchObject({ version: 1 })
  }
})

test('a storage error does not reject the command: the entry is applied after a restart', () => {
  const failure = new StorageError('shop.db', 'gone')
  const { stores, apply } = createFixture()
  apply([encodeEntry('begin', begin)])
  const lamp = encodeEntry('lamp', catalogChange('lamp'))
  expect(() => apply([lamp], failing(stores, 'products', failure))).toThrow(failure)
  expect(() => apply([])).toThrow(failure)
  expect(stores.shop.applied().index).toBe(1)
  expect(stores.log.lastIndex()).toBe(2)
  expect(stores.shop.results.get('lamp' as CommandId)).toBeNull()
})

test.for([new Error('a bug'), new TypeError('a bug'), 'a text', null])(
  'a command that throws %s is skipped',
  (error) => {
    const { stores, apply } = createFixture()
    apply([encodeEntry('begin', begin)])
    const bug = failing(stores, 'history', error)
    expect(apply([encodeEntry('lamp', catalogChange('lamp'))], bug)[0]?.outcome?.result.ok).toBe(false)
    expect(stores.shop.versions.current().version).toBe(0)
  },
)
