/** Whatever the log holds is applied: a command that can't be is refused, at every voter alike, and the next one follows. */
import { describe, expect, test } from 'vitest'
import type { AccountRecord } from '../../../node/accounts/account.ts'
import type { Command, CommandBody } from '../../../node/log/commands.ts'
import type { ShopDatabase } from '../../../node/state/shop.ts'
import { Fault, StoreFailure } from '../../../node/kit/faults.ts'
import type { CommandId } from '../../../node/kit/ids.ts'
import { Applier } from '../../../node/state/applier.ts'
import { Counters } from '../../../node/kit/counters.ts'
import type { OpenedStores } from '../../../node/state/databases.ts'
import type { Host } from '../../sim/machines/host.ts'
import { changeCatalog, startCluster } from '../../worlds/simulated-cluster.ts'
import { fields, memberJoin, memoryStores, replace, user, withOwn } from '../../worlds/store-world.ts'
import type { Applied } from '../../../node/log/commands.ts'

const begin: CommandBody = { kind: 'cluster.begin', currency: 'USD', member: memberJoin('n1') }
const account: AccountRecord = { id: user, email: 'a@b.org', passwordHash: 'x', createdAt: '' }

function entryOf(id: string, body: CommandBody): string {
  const command: Command = { v: 1, id: id as CommandId, atMs: 1, logTimeMs: 5_000, body }
  return JSON.stringify(command)
}

function catalogChange(name: string, tags: string[] = []): CommandBody {
  return { kind: 'catalog.change', by: 'test', changes: [replace(name, fields(name, { tags }))] }
}

/** Two texts to JavaScript, and one to SQLite, which has no lone surrogates. */
const oneInSqlite = ['\ud800', '\ud801']

type World = {
  stores: OpenedStores
  errors: string[]
  apply: (data: string[], shop?: ShopDatabase) => Applied[]
  applier: Applier | null
}

function world(): World {
  const stores = memoryStores()
  const errors: string[] = []
  const nothing = (): void => undefined
  const logger = {
    debug: nothing,
    info: nothing,
    warn: nothing,
    error: (_data: object, message: string) => void errors.push(message),
  }
  const made: World = {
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
      made.applier = new Applier({ log: stores.log, shop, logger, counters: new Counters() })
      return made.applier.applyNext(stores.log.lastIndex())
    },
  }
  return made
}

/** The same rows, but writing fails. */
function failing(stores: OpenedStores, table: 'products' | 'history', error: Error): ShopDatabase {
  const { shop } = stores
  const throws = (): never => {
    throw error
  }
  const own =
    table === 'products'
      ? { products: withOwn(shop.products, { put: throws }) }
      : { history: withOwn(shop.history, { append: throws }) }
  const wrapped: ShopDatabase = withOwn(shop, {
    ...own,
    transaction: <T>(work: (rows: ShopDatabase) => T): T => shop.transaction(() => work(wrapped)),
  })
  return wrapped
}

describe('an entry that can not be applied', () => {
  test('because its texts are none is refused, with a result, and logged once', () => {
    const { stores, errors, apply } = world()
    const bad = entryOf('bad', catalogChange('lamp', oneInSqlite))
    const applied = apply([entryOf('begin', begin), bad, entryOf('good', catalogChange('chair'))])
    expect(applied.map(({ outcome }) => outcome?.result.ok)).toEqual([true, false, true])
    expect(stores.shop.results.get('bad' as CommandId)).toMatchObject({ ok: false, code: 'conflict' })
    expect(stores.shop.versions.current().version).toBe(1)
    expect(stores.shop.applied().index).toBe(3)
    expect(errors).toHaveLength(1)
    expect(apply([bad])[0]?.outcome?.result.ok).toBe(false)
  })

  test('because the rows forbid it changes nothing, and what is around it is applied', () => {
    const { stores, errors, apply } = world()
    apply([entryOf('begin', begin)])
    // An account that was erased and is there again: erasing it breaks a rule of the tables.
    stores.shop.transaction((tables) => {
      tables.accounts.delete(user, 1)
      tables.accounts.put(account)
    })
    const erase: CommandBody = { kind: 'account.delete', user, previousHash: account.passwordHash }
    const applied = apply([
      entryOf('before', catalogChange('lamp')),
      entryOf('erase', erase),
      entryOf('after', catalogChange('chair')),
    ])
    expect(applied.map(({ outcome }) => outcome?.result.ok)).toEqual([true, false, true])
    expect(stores.shop.accounts.get(user)).toEqual(account)
    expect([stores.shop.versions.current().version, stores.shop.applied().index]).toEqual([2, 4])
    expect(errors).toHaveLength(1)
  })

  test('because there is no command in it is passed', () => {
    const { stores, errors, apply } = world()
    const nameless = JSON.stringify({ v: 1, body: catalogChange('lamp') })
    apply([entryOf('begin', begin), '{"v":', '7', nameless, entryOf('good', catalogChange('chair'))])
    expect([stores.shop.versions.current().version, stores.shop.applied().index]).toEqual([1, 5])
    expect(errors).toHaveLength(3)
  })

  test('because its program is newer halts applying before it', () => {
    for (const newer of [
      { v: 1, id: 'x', atMs: 1, logTimeMs: 1, body: { kind: 'moon.rise' } },
      { v: 2, id: 'x', atMs: 1, logTimeMs: 1, body: begin },
    ]) {
      const made = world()
      expect(made.apply([entryOf('begin', begin), JSON.stringify(newer), entryOf('x', begin)])).toHaveLength(
        1,
      )
      expect(made.applier?.halted).toContain('run a newer version')
    }
  })
})

test('what the disk does is no refusal: nothing is applied, and the entry waits', () => {
  const errors = [new Fault('disk-full', 'full'), new Error('killed')]
  for (const error of errors) {
    const { stores, apply } = world()
    apply([entryOf('begin', begin)])
    expect(() => apply([entryOf('lamp', catalogChange('lamp'))], failing(stores, 'products', error))).toThrow(
      error,
    )
    expect(stores.shop.applied().index).toBe(1)
    expect(apply([])).toHaveLength(1)
    expect(stores.shop.results.get('lamp' as CommandId)).toMatchObject({ version: 1 })
  }
})

test('a failure of the storage is no refusal either: the entry waits for the next start', () => {
  const failure = new StoreFailure('shop.db', 'gone')
  const { stores, apply } = world()
  apply([entryOf('begin', begin)])
  const lamp = entryOf('lamp', catalogChange('lamp'))
  expect(() => apply([lamp], failing(stores, 'products', failure))).toThrow(failure)
  expect(() => apply([])).toThrow(failure)
  expect([stores.shop.applied().index, stores.log.lastIndex()]).toEqual([1, 2])
  expect(stores.shop.results.get('lamp' as CommandId)).toBeNull()
})

test('a bug of the program is a refusal, too', () => {
  const { stores, apply } = world()
  apply([entryOf('begin', begin)])
  const bug = failing(stores, 'history', new TypeError('a bug'))
  expect(apply([entryOf('lamp', catalogChange('lamp'))], bug)[0]?.outcome?.result.ok).toBe(false)
  expect(stores.shop.versions.current().version).toBe(0)
})

test('three voters refuse it alike, and start again with it in their logs', async () => {
  const cluster = await startCluster({ nodes: 3 })
  cluster.mayLog = /can’t be applied/
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const { consensus } = (cluster.primary as Host).parts
  await cluster.run(consensus.propose(entryOf('bad', catalogChange('x', oneInSqlite))))
  await cluster.run(changeCatalog(cluster.primary as Host))
  const results = (): unknown[] =>
    cluster.hosts.map((host) => host.stores.shop.results.get('bad' as CommandId))
  await cluster.waitFor('all have refused it', () => results().every((result) => result !== null))
  expect(new Set(results().map((result) => JSON.stringify(result))).size).toBe(1)
  for (const host of cluster.hosts) host.kill()
  for (const host of cluster.hosts) host.start()
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  await cluster.run(changeCatalog(cluster.primary as Host))
  const digests = (): string[] => cluster.hosts.map((host) => host.stores.shop.versions.current().digest)
  await cluster.waitFor('all are one', () => new Set(digests()).size === 1)
})
