/** The rules that hold for every kind of records. */

import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { actingAs } from '#http/core/auth/actor.ts'
import { openMemory } from '#node/core/sqlite/open.ts'
import { writeRecords } from '#node/shop/records/commands.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { findPositionBetween } from '#node/shop/records/positions.ts'
import { application } from '#server/modules.ts'
import { readAuditPage } from '#test/fixtures/reports.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { settingWrite } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { featureLevel } from '#util/feature-level.ts'
import type { Handle } from '#util/ids.ts'
import { ReadSet } from '#util/read-set.ts'

const definition = {
  name: 'size-guides',
  noun: 'size-guide',
  schema: z.object({
    handle: z.string(),
    text: z.string(),
    token: z.string(),
    products: z.array(z.string()),
  }),
  idField: 'handle',
  countMax: 3,
  productsField: 'products',
  secretFields: ['token'],
} as const
const guides = defineRecords(definition)
const manyGuides = defineRecords({ ...definition, name: 'many-guides', countMax: 1_000 })

const guide = (handle: string, text = '', products: string[] = []) => ({ handle, text, token: '', products })
const listHandles = ({ api }: Host): string =>
  api.records
    .list(guides)
    .map(({ handle }) => handle)
    .join()

async function start(spec: Parameters<typeof startCluster>[0] = { nodes: 1 }) {
  const cluster = await startCluster(spec)
  const host = cluster.hosts[0]!
  const { records } = host.api
  const write = (build: Parameters<typeof records.write>[0]) => cluster.run(records.write(build))
  const replace = (...handles: string[]) =>
    write((batch) =>
      batch.replaceAll(
        guides,
        handles.map((handle) => guide(handle)),
        null,
      ),
    )
  return { cluster, host, records, write, replace }
}

test('a database with a deleted record’s tombstone passes the integrity check at startup', async () => {
  const { host, write } = await start()
  await write((batch) => batch.put(guides, guide('hats')))
  await write((batch) => batch.delete(guides, 'hats'))
  const image = host.stores.connections.shop.database.serialize()
  expect(() => openMemory('shop.db', application.layout.schemas.shop, image).close()).not.toThrow()
})

test('a non-voter that was down learns of deleted records, even though their rows were reused for new records', async () => {
  const { cluster, host, write, replace } = await start({ nodes: 2, eligible: 1 })
  const away = cluster.hosts[1]!
  await replace('a', 'b', 'c')
  await cluster.waitFor('it has them', () => listHandles(away) === 'a,b,c')
  away.kill()
  for (let round = 0; round < 5; round += 1) await replace(`x${round}`, `y${round}`)
  await replace('c', 'z', 'a')
  await write((batch) => batch.put(guides, guide('a', '', ['lamp'])))
  await write((batch) => batch.delete(guides, 'z'))
  away.start()
  await cluster.waitFor('it has caught up', () => listHandles(away) === 'c,a')
  expect(away.api.records.listIdsWithProduct(guides, 'lamp')).toEqual(['a'])
  expect(host.stores.connections.shop.numbers('SELECT count(*) FROM records')).toEqual([3])
})

test('a write that exceeds a list’s count or size limit is refused as a whole with an error that states the limit, and a full list can still be edited', async () => {
  const { host, records, write, replace } = await start()
  await replace('a', 'b', 'c')
  const tooMany = write((batch) => [batch.put(manyGuides, guide('other')), batch.put(guides, guide('d'))])
  const message = 'a shop can have at most 3 size guides'
  await expect(tooMany).rejects.toMatchObject({ code: 'conflict', message })
  expect(records.list(manyGuides)).toEqual([])
  await expect(write((batch) => batch.put(guides, guide('a', 'x'.repeat(400_000))))).rejects.toMatchObject({
    code: 'too-large',
    message: '“size guides/a” can hold at most 400 kB',
  })
  await write((batch) => [batch.put(guides, guide('d')), batch.delete(guides, 'a')])
  await write((batch) => batch.put(guides, guide('e'), { previousId: 'b' }))
  expect(listHandles(host)).toBe('e,c,d')
})

test('if several nodes concurrently add a record only if the list is empty, exactly one record is added', async () => {
  const { cluster, host } = await start({ nodes: 3, eligible: 1 })
  const addFirst = ({ api: { records, self } }: Host) =>
    records.write((batch) => records.list(guides).length === 0 && batch.put(guides, guide(self.node)))
  await cluster.run(Promise.all(cluster.hosts.map(addFirst)))
  expect(host.api.records.list(guides)).toHaveLength(1)
})

test('a write with an outdated revision is refused unless it is a retry, and a lagging node accepts a revision that it has not seen yet', async () => {
  const { cluster, write } = await start({ nodes: 2, eligible: 1 })
  const { revision: first } = await write((batch) => batch.put(guides, guide('a', 'one')))
  const { records: lagging } = cluster.hosts[1]!.api
  expect(lagging.find(guides, 'a')).toBeNull()
  await cluster.run(lagging.write((batch) => batch.put(guides, guide('a', 'two'), { revision: first })))
  await write((batch) => batch.put(guides, guide('a', 'two'), { revision: first }))
  const late = write((batch) => batch.put(guides, guide('a', 'three'), { revision: first }))
  await expect(late).rejects.toMatchObject({ code: 'precondition-failed' })
})

/** Returns a function that creates or renames products, each given as `OLD>NEW`, in one log entry. */
function createRenamer({ cluster, host }: Awaited<ReturnType<typeof start>>) {
  const price = { amount: 1, currency: host.api.catalog.currency().code }
  const fields = { title: 'P', variants: [{ title: '', price }] }
  return (...pairs: string[]) => {
    const changes = pairs.map((pair) => pair.split('>') as [Handle, Handle])
    const merges = changes.map(
      ([previousHandle, handle]) => ({ op: 'merge', handle, previousHandle, fields }) as const,
    )
    return cluster.run(host.api.catalog.change(merges, 'Ada'))
  }
}

test('renaming a product makes earlier revisions of the records that refer to it outdated, so a write with such a revision is refused', async () => {
  const started = await start()
  const { records, write } = started
  const rename = createRenamer(started)
  const put = (value: ReturnType<typeof guide>, revision: number | null) =>
    write((batch) => batch.put(guides, value, { revision }))
  await rename('a>a', 'other>other')
  const { revision: first } = await put(guide('g', '', ['a']), null)
  await rename('other>renamed')
  expect(records.find(guides, 'g')?.revision).toBe(first)
  await rename('a>b')
  await expect(put(guide('g', 'new', ['a']), first)).rejects.toMatchObject({ code: 'precondition-failed' })
  const { revision } = await put(guide('g', '', ['b']), null)
  expect(records.find(guides, 'g')?.revision).toBe(revision)
  await put(guide('g', 'new', ['b']), revision)
  expect(records.find(guides, 'g')?.value).toEqual(guide('g', 'new', ['b']))
})

test('a record shows the new handles of renamed products without being rewritten, even when two products swap handles', async () => {
  const started = await start()
  const { records, write } = started
  const rename = createRenamer(started)
  await rename('a>a', 'b>b')
  const { revision } = await write((batch) => batch.put(guides, guide('g', '', ['a', 'b'])))
  await rename('a>spare', 'b>a', 'spare>c', 'b>b')
  expect(records.find(guides, 'g')?.value).toEqual(guide('g', '', ['c', 'a']))
  expect(records.revision(guides)).toBe(revision)
  await write((batch) => batch.put(guides, guide('h', '', ['b', 'c'])))
  const naming = Object.fromEntries(
    ['a', 'b', 'c'].map((one) => [one, records.listIdsWithProduct(guides, one)]),
  )
  expect(naming).toEqual({ a: ['g'], b: ['h'], c: ['g', 'h'] })
})

test('a product that is renamed to the handle of a deleted product replaces that product in the records that refer to it', async () => {
  const started = await start()
  const { records, write } = started
  await write((batch) => batch.put(guides, guide('g', '', ['deleted'])))
  await createRenamer(started)('copy>copy', 'copy>deleted')
  expect(records.find(guides, 'g')?.value.products).toEqual(['deleted'])
  expect(records.listIdsWithProduct(guides, 'copy')).toEqual([])
})

test('editing a record does the same amount of work in a list of 1 record as in a list of 1,000', async () => {
  const { host, records, write } = await start()
  const products = Array.from({ length: 300 }, (_, at) => `product-${at}`)
  const connection = host.stores.connections.shop
  const measure = async (text: string) => {
    const spies = (['one', 'all', 'numbers', 'run'] as const).map((method) => vi.spyOn(connection, method))
    const submit = vi.spyOn(host.parts.log, 'submit')
    await write((batch) => batch.put(manyGuides, guide('g0', text, products)))
    const results = spies.flatMap(({ mock }) =>
      mock.calls.flatMap(([sql, kind = 'many-guides'], at) =>
        sql.includes('record') && kind === 'many-guides' ? [mock.results[at]!.value as unknown] : [],
      ),
    )
    // Log indexes get more digits.
    const measureLength = (value: unknown): number =>
      JSON.stringify(value).replace(/"revision":\d+/g, '').length
    const work = {
      statements: results.length,
      rows: results.flat().length,
      entryLength: measureLength(submit.mock.calls[0]![1]),
    }
    vi.restoreAllMocks()
    return work
  }
  await measure('0')
  const alone = await measure('1')
  await write((batch) => {
    for (let at = 1; at < 1_000; at += 1) batch.put(manyGuides, guide(`g${at}`, '', products.slice(0, 3)))
  })
  await measure('2')
  expect(await measure('3')).toEqual(alone)
  expect(records.list(manyGuides)).toHaveLength(1_000)
})

test('a cached result that depends on one record stays valid when another record changes', async () => {
  const { records, write, replace } = await start()
  await replace('a', 'b')
  const ofRecord = new ReadSet()
  const ofList = new ReadSet()
  ofRecord.record(() => records.find(guides, 'a'))
  ofList.record(() => records.list(guides))
  await write((batch) => batch.put(guides, guide('b', 'changed')))
  expect({ record: ofRecord.verify(), list: ofList.verify() }).toEqual({ record: true, list: false })
  await write((batch) => batch.delete(guides, 'a'))
  expect(ofRecord.verify()).toBe(false)
})

test('the audit log has each change of a record, without the values of its secret fields', async () => {
  const { cluster, host, records } = await start()
  const put = (value: ReturnType<typeof guide>) =>
    cluster.run(
      actingAs({ kind: 'person', name: 'Zoë' }, () => records.write((batch) => batch.put(guides, value))),
    )
  await put(guide('a', 'old'))
  for (let times = 0; times < 2; times += 1) await put({ ...guide('a', 'new'), token: 'secret' })
  const changes = [
    { field: 'text', before: 'old', after: 'new' },
    { field: 'token', before: null, after: null },
  ]
  expect(readAuditPage(host.stores.shop, { type: 'size-guide', limit: 9 }).items).toMatchObject([
    { action: 'size-guide.updated', subject: 'a', changes },
    { action: 'size-guide.created' },
  ])
})

test('records.write rejects settings with a dot in their name, which only their own commands may change', () => {
  expect(writeRecords.body.safeParse(settingWrite('brand', '{}')).success).toBe(true)
  expect(writeRecords.body.safeParse(settingWrite('checkout.settings', '{}')).success).toBe(false)
})

test('a list position can always be found between any two other positions', () => {
  const positions: string[] = []
  for (let step = 0; step < 500; step += 1) {
    const at = step < 200 ? Math.min(1, step) : (step * 7) % (positions.length + 1)
    positions.splice(at, 0, findPositionBetween(positions[at - 1], positions[at]))
  }
  expect([...new Set(positions)].sort()).toEqual(positions)
})

test('if two concurrent writes each add a record only if no record refers to a product yet, only the first adds one', async () => {
  const { cluster, host } = await start()
  const { records } = host.api
  const addOnly = (handle: string) =>
    records.write((batch) => {
      const isFirst = records.listIdsWithProduct(guides, 'lamp').length === 0
      if (isFirst) batch.put(guides, guide(handle, '', ['lamp']))
    })
  await cluster.run(Promise.all([addOnly('a'), addOnly('b')]))
  expect(records.listIdsWithProduct(guides, 'lamp')).toEqual(['a'])
})

test('a kind of a new feature level is refused until the upgrade is finalized', async () => {
  const { write } = await start()
  const atLevel = (level: number) => defineRecords({ ...definition, name: `guides-${level}`, level })
  await write((batch) => batch.put(atLevel(featureLevel), guide('hats')))
  const refused = write((batch) => batch.put(atLevel(featureLevel + 1), guide('hats')))
  await expect(refused).rejects.toThrow('only after the upgrade is finalized')
})
