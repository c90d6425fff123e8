/** A catalog snapshot has the rows that are declared public, and reads no others. */

import { closeSync, openSync, writeSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createChunkReader, decompressBlocks } from '#node/core/state/snapshots/format.ts'
import {
  TestStateMachine,
  copySnapshot,
  fileBackend,
  replace,
  setCluster,
  storageBackends,
} from '#test/fixtures/stores.ts'

test.each(storageBackends)(
  'a catalog snapshot contains no data of a table or meta key that no module declares (%s)',
  async (_, createBackend) => {
    const { shop } = createBackend().open()
    new TestStateMachine(shop).begin().change(replace('lamp'))
    shop['connection'].database.exec(`
    CREATE TABLE undeclared_cards (code TEXT PRIMARY KEY);
    INSERT INTO undeclared_cards VALUES ('private row'), ('private deleted row');
    DELETE FROM undeclared_cards WHERE code = 'private deleted row';
    INSERT INTO meta VALUES ('undeclared_key', '"private value"')`)
    const source = await shop.snapshot('catalog')
    const bytes = Buffer.concat([
      ...decompressBlocks(createChunkReader([await source.read(0, source.sizeBytes)])),
    ])
    await source.close()
    const found = ['"handle":"lamp"', 'undeclared_cards', 'private'].filter((text) => bytes.includes(text))
    expect(found).toEqual(['"handle":"lamp"', 'undeclared_cards'])
  },
)

test('creating a catalog snapshot never reads the orders and accounts tables, and search works in the installed snapshot', async () => {
  const backend = fileBackend()
  const from = backend.open()
  setCluster(from)
  const applying = new TestStateMachine(from.shop).begin()
  applying.change(replace('lamp'), replace('chair'))
  applying.place()
  const { database, file } = from.shop['connection']
  database.pragma('wal_checkpoint(TRUNCATE)')
  const pages = database
    .prepare<[], { pgoffset: number; pgsize: number }>(
      `SELECT pgoffset, pgsize FROM dbstat JOIN sqlite_schema USING (name)
         WHERE tbl_name IN ('orders', 'accounts')`,
    )
    .all()
  // Reading a zeroed page fails.
  const descriptor = openSync(file, 'r+')
  for (const { pgoffset, pgsize } of pages) writeSync(descriptor, Buffer.alloc(pgsize), 0, pgsize, pgoffset)
  closeSync(descriptor)
  await expect(from.shop.snapshot('full')).rejects.toThrow('SQLITE_CORRUPT')

  const to = fileBackend().open()
  setCluster(to)
  await copySnapshot(from.shop, to.shop, 'catalog')
  new TestStateMachine(to.shop).change(replace('lampshade'))
  expect(to.shop.lists.page({ q: 'lamp', sort: 'relevance', limit: 5 }).total).toBe(2)
  expect(to.shop['connection'].database.pragma('integrity_check', { simple: true })).toBe('ok')
})
