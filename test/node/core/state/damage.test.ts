/** Corruption in files too large to check fully at startup: how it is found, and what the next start does. */

import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { findDamage } from '#node/core/state/scrubber/integrity.ts'
import { CorruptShopError } from '#node/core/state/storage-monitor.ts'
import { storeNames } from '#node/core/state/storage.ts'
import { application } from '#server/modules.ts'
import {
  TestStateMachine,
  options,
  replace,
  setCluster,
  temporaryDirectory,
  user,
} from '#test/fixtures/stores.ts'
import { CorruptDatabaseError, type StorageError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

const pageSizeBytes = 4_096

test.for(storeNames)(
  'a corrupt page in a large %s.db that only a write discovers is remembered, so the next start does not use the file',
  async (name) => {
    const directory = temporaryDirectory()
    const path = join(directory, `${name}.db`)
    const first = openStores(directory, options())
    setCluster(first)
    first.connections[name].database
      .exec(`CREATE TABLE notes (text TEXT); CREATE INDEX by_text ON notes (text);
    INSERT INTO notes VALUES ('a note')`)
    const [page = 0] = first.connections[name].numbers(
      "SELECT rootpage FROM sqlite_schema WHERE name = 'by_text'",
    )
    first.close()
    const descriptor = openSync(path, 'r+')
    writeSync(descriptor, Buffer.alloc(pageSizeBytes), 0, pageSizeBytes, (page - 1) * pageSizeBytes)
    // The file grows past the size that a start checks, by pages that no table uses.
    const pages = 17_000
    writeSync(descriptor, Buffer.alloc(1), 0, 1, pages * pageSizeBytes - 1)
    writeSync(descriptor, Buffer.from(pages.toString(16).padStart(8, '0'), 'hex'), 0, 4, 28)
    closeSync(descriptor)

    const failures: StorageError[] = []
    const second = openStores(directory, options({ onFailure: (failure) => failures.push(failure) }))
    expect(second.shopWasRebuilt).toBe(false)
    expect(() => second.connections[name].run("INSERT INTO notes VALUES ('another')")).toThrow(
      CorruptDatabaseError,
    )
    expect(failures.map((failure) => failure instanceof CorruptShopError)).toEqual([name === 'shop'])
    second.close()

    const start = (): string => {
      const third = openStores(directory, options())
      third.close()
      return third.shopWasRebuilt ? 'rebuilt' : 'used'
    }
    expect(await Promise.try(start).catch(String)).toMatch(
      name === 'shop' ? /^rebuilt$/ : /SQLITE_CORRUPT.*wipe/,
    )
  },
)

test('the background integrity check finds an index that no longer matches its table', async () => {
  const directory = temporaryDirectory()
  const files = storeNames.map((name) => ({ file: join(directory, `${name}.db`) }))
  const path = join(directory, 'shop.db')
  const first = openStores(directory, options())
  first.connections.shop.run(
    "INSERT INTO accounts (id, email_key, json) VALUES ('a1', 'ada@example.test', '{}')",
  )
  expect(await findDamage(files)).toEqual([])
  first.close()
  const bytes = readFileSync(path)
  bytes.write('e', bytes.lastIndexOf('ada@example.test'))
  writeFileSync(path, bytes)

  const second = openStores(directory, options())
  onTestFinished(() => second.close())
  expect(second.shopWasRebuilt).toBe(false)
  expect((await findDamage(files)).map(({ message }) => message)).toEqual([
    expect.stringContaining('shop.db: damaged: table accounts'),
  ])
})

test('the background integrity check finds a damaged list of free pages', async () => {
  const directory = temporaryDirectory()
  const file = join(directory, 'local.db')
  const stores = openStores(directory, options())
  stores.local.reserve(100_000)
  stores.close()
  const bytes = readFileSync(file)
  const freePagesOffset = 36
  bytes.writeUInt32BE(bytes.readUInt32BE(freePagesOffset) + 1, freePagesOffset)
  writeFileSync(file, bytes)
  expect(await findDamage([{ file }])).toHaveLength(1)
})

test('the background integrity check finds a tampered order, account or product by recomputing its digest', async () => {
  const stores = openStores(temporaryDirectory(), options())
  onTestFinished(() => stores.close())
  const { shop } = stores.connections
  const check = async (): Promise<string[]> =>
    (await findDamage([{ file: shop.file, runningDigests: application.layout.runningDigests }])).map(
      ({ reason }) => reason,
    )
  const log = new TestStateMachine(stores.shop).begin()
  log.change(replace('lamp'))
  log.place()
  const account = { id: user, email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
  log.run({ kind: 'account.create', account })
  log.run({ kind: 'guest.link', guest: `g${'3'.repeat(32)}` as UserId, account: user })
  const address = {
    id: 'home',
    name: 'Ada',
    address: 'Main Street 1',
    city: 'Bath',
    postalCode: '1',
    country: 'GB',
  }
  log.run({ kind: 'address.save', user, address })
  expect(shop.all('SELECT 1 FROM orders, accounts, addresses, linked_guests')).toHaveLength(1)
  expect(await check()).toEqual([])
  shop.run(`UPDATE accounts SET json = replace(json, '"h1"', '"h3"')`)
  expect(await check()).toEqual(["damaged: the rows of its accounts don't match their digest"])
  shop.run(`UPDATE accounts SET json = replace(json, '"h3"', '"h1"')`)
  shop.run(`UPDATE orders SET json = replace(json, '"total":2000', '"total":6000')`)
  expect(await check()).toEqual(["damaged: the rows of its orders don't match their digest"])
  shop.run(`UPDATE orders SET json = replace(json, '"total":6000', '"total":2000')`)
  shop.run(`UPDATE products SET json = replace(json, '"title":"', '"title":"?')`)
  expect(await check()).toEqual(["damaged: the rows of its catalog don't match their digest"])
})

test.for([
  `UPDATE meta SET value = '#' || value WHERE key = 'cluster_id'`,
  `INSERT INTO members VALUES ('m', 1, '{"id"z"m"}')`,
])('shop.db is rebuilt at startup if it has a row with invalid JSON: %s', (sql) => {
  const directory = temporaryDirectory()
  const first = openStores(directory, options())
  setCluster(first)
  first.connections.shop.run(sql)
  first.close()
  const second = openStores(directory, options())
  onTestFinished(() => second.close())
  expect(second.shopWasRebuilt).toBe(true)
})
