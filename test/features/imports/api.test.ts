/** Import jobs: progress, dry-run diffs, spooling, and resuming after a failure. */

import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { importBatchProductsMax, importBatchesInFlightMax, ImportTally } from '#features/imports/batches.ts'
import { Spool, readLines } from '#features/imports/spool.ts'
import { readCsv } from '#http/core/csv/records.ts'
import { asAdmin, fetchFrom, startShop, stock, type TestNode } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { SoukError } from '#util/errors.ts'
import { parseHandle } from '#util/ids.ts'

async function shop(nodes = 1) {
  const made = await startShop({ nodes })
  const { app } = made
  const load = async (body: string, query = '', headers: { [name: string]: string } = {}, at = app) =>
    await fetchFrom(at, `/api/admin/import${query}`, {
      body,
      type: body.startsWith('{') ? 'application/jsonl' : 'text/csv',
      headers: { ...asAdmin, ...headers },
    })
  const get = async (path: string, at = app) => await fetchFrom(at, path, { headers: asAdmin })
  return { ...made, app, load, get }
}

function csv(count: number, price = '1'): string {
  const rows = Array.from({ length: count }, (_, index) => `p${index},P ${index},${price}`)
  return `Handle,Title,Variant Price\n${rows.join('\n')}\n`
}

async function* pieces(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size))
}

/** Reads an import's event stream until it reports `done`. */
async function readUntilDone({ body }: Response): Promise<string> {
  let text = ''
  for await (const chunk of body as ReadableStream<Uint8Array>) {
    text += Buffer.from(chunk).toString()
    if (text.includes('"state":"done"')) return text
  }
  throw new Error(`the stream ended before the import was done: ${text}`)
}

describe('a dry run', () => {
  test('reports a field-level diff and changes nothing', async () => {
    const { app, load } = await shop()
    await stock(app)
    const before = (await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })).text
    const file =
      'Handle,Title,Vendor,Variant SKU,Variant Price\n' +
      'lamp,Old Lamp,,LAMP,100\nnew,New,,N,1\nsecret,Not Yet,,SECRET,0.01\nbad,,,B,1\n'
    const { json } = await load(file, '?dryRun=true')
    expect(json).toMatchObject({
      created: 1,
      updated: 1,
      unchanged: 1,
      rejected: [{ line: 5, reason: 'the title is empty' }],
      diff: [
        {
          handle: 'lamp',
          line: 2,
          change: 'updated',
          fields: [
            { field: 'title', before: 'Brass Lamp', after: 'Old Lamp' },
            { field: 'variants.LAMP.price', before: '12999 USD', after: '10000 USD' },
          ],
        },
        {
          handle: 'new',
          line: 3,
          change: 'created',
          fields: [
            { field: 'status', before: null, after: 'active' },
            { field: 'variants.N.price', before: null, after: '100 USD' },
          ],
        },
      ],
    })
    expect(app.node.catalog.version()).toBe(3)
    expect((await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })).text).toBe(before)
    expect((await load(file)).json['diff']).toBeUndefined()
  })
})

test('a product rejected for a conflict is retried if its batch committed ahead of an earlier batch', () => {
  const tally = new ImportTally(0)
  const items = ['a', 'b'].map((name, line) => ({
    line,
    change: { op: 'merge', handle: parseHandle(name), fields: {} } as const,
  }))
  const rejected = { outcome: 'rejected', code: 'conflict', reason: 'SKU x belongs to product y' } as const
  const outcomes = [{ handle: 'a', ...rejected }, { handle: 'b', outcome: 'updated' } as const]
  expect(tally.add(items, { version: 7, outcomes })).toEqual([])
  expect(tally.add(items, { version: 6, outcomes })).toEqual([items[0]])
  expect(tally.counts).toMatchObject({ done: 3, updated: 2, rejectedLines: 1 })
  expect(tally.catalogVersion).toBe(7)
})

describe('an import as a job', () => {
  test('with `Prefer: respond-async`, an import returns the URL of a job that reports its progress and result', async () => {
    const { load, get, app } = await shop()
    const accepted = await load(csv(450), '', { prefer: 'wait=1, respond-async', 'souk-admin': 'Ada' })
    expect(accepted.status).toBe(202)
    expect(accepted.headers.get('preference-applied')).toBe('respond-async')
    const address = accepted.headers.get('location') ?? ''
    const stream = await app.app.fetch(new Request(`${app.url}${address}/events`, { headers: asAdmin }))
    const text = await readUntilDone(stream)
    const { json } = await get(address)
    expect(json).toMatchObject({
      state: 'done',
      by: 'Ada',
      products: 450,
      done: 450,
      created: 450,
      problem: null,
      answer: { created: 450, catalogVersion: Math.ceil(450 / importBatchProductsMax) },
    })
    const states = text.match(/"state":"\w+"/g) ?? []
    expect(new Set(states).has('"state":"changing"')).toBe(true)
    expect((await get('/api/admin/imports')).json['items']).toMatchObject([{ id: json['id'] }])
    expect((await get('/api/admin/imports/x')).json['type']).toBe('/problems/not-found')
    expect((await fetchFrom(app, address)).status).toBe(401)
    expect((await fetchFrom(app, `${address}/events`)).status).toBe(401)
  })

  test('an import’s progress and result can be read from a node other than the one that runs it', async () => {
    const { load, get, apps } = await shop(2)
    const [one, other] = apps as [TestNode, TestNode]
    const change = one.node.catalog.change.bind(one.node.catalog)
    const gate = Promise.withResolvers<void>()
    one.node.catalog.change = async (...given) => {
      await gate.promise
      return await change(...given)
    }
    const accepted = await load(`${csv(3)}broken,,1\n`, '', { prefer: 'respond-async' }, one)
    const address = accepted.headers.get('location') ?? ''
    expect((await get(address, other)).json).toMatchObject({ answer: null, endedAt: null })
    const stream = await other.app.fetch(new Request(`${other.url}${address}/events`, { headers: asAdmin }))
    gate.resolve()
    await readUntilDone(stream)
    const { json } = await get(address, other)
    expect(json).toMatchObject({ state: 'done', answer: { created: 3, rejected: [{}] } })
    expect((await get('/api/admin/imports', other)).json['items']).toMatchObject([
      { id: json['id'], rejectedLines: 1, answer: { created: 3, rejected: [] } },
    ])
  })

  test('a file that is malformed in its last line fails the job, and no product is changed', async () => {
    const { load, get, app } = await shop()
    const broken = `${csv(450)}"never closed`
    expect((await load(broken)).status).toBe(400)
    const accepted = await load(broken, '', { prefer: 'respond-async' })
    const address = accepted.headers.get('location') ?? ''
    await vi.waitFor(async () => expect((await get(address)).json['state']).toBe('failed'), 10_000)
    expect((await get(address)).json['problem']).toMatchObject({ type: '/problems/invalid-request' })
    expect(app.node.catalog.version()).toBe(0)
  })

  test('a failed import resumes on another node with the same idempotency key, and counts each product once', async () => {
    const { load, apps } = await shop(2)
    const [one, other] = apps as [TestNode, TestNode]
    const change = one.node.catalog.change.bind(one.node.catalog)
    let batches = 0
    one.node.catalog.change = async (...given) => {
      batches += 1
      if (batches === 3) throw new SoukError('disk-full', 'no room')
      return await change(...given)
    }
    // Use at least five batches, so that the first import fails before it has sent all of them.
    const count = cases(10, 5) * importBatchProductsMax
    const key = { 'idempotency-key': 'k' }
    const failed = await load(csv(count), '', key, one)
    expect(failed.status).toBe(504)
    expect(failed.json['type']).toBe('/problems/outcome-unknown')
    // The batches before the failure, plus the batches in flight.
    const sent = 1 + importBatchesInFlightMax
    expect([...one.node.catalog.allProducts()]).toHaveLength(sent * importBatchProductsMax)
    const done = await load(csv(count), '', key, other)
    const catalogVersion = count / importBatchProductsMax
    expect(done.json).toMatchObject({ created: count, updated: 0, catalogVersion })
    expect((await load(csv(count), '', key, one)).json).toEqual(done.json)
    expect(one.node.catalog.version()).toBe(catalogVersion)
    // A different file with the same key is a new import, and so is any request without a key.
    expect((await load(csv(count, '2'), '', key, other)).json).toMatchObject({ updated: count })
    expect((await load(csv(count))).json).toMatchObject({ updated: count })
    expect((await load(csv(count))).json).toMatchObject({ unchanged: count })
  })
})

describe('reading', () => {
  test('parsing a CSV file gives the same records and line numbers however its bytes are split into chunks', async () => {
    const cell = fc.constantFrom('a', '"b\r\nc"', '"d\ne"', 'é', '"x ""y"""', '', '漢')
    const row = fc.array(cell, { minLength: 2, maxLength: 3 }).map((cells) => cells.join(','))
    const file = fc
      .array(fc.tuple(row, fc.constantFrom('\n', '\r\n', '\r')), { minLength: 1, maxLength: 8 })
      .map((rows) => `\uFEFFHandle,Title\n${rows.map((pair) => pair.join('')).join('')}`)
    const read = async (bytes: Buffer, size: number): Promise<unknown[]> => {
      const found: unknown[] = []
      for await (const record of (await readCsv(() => pieces(bytes, size))).rows) found.push(record)
      return found
    }
    await fc.assert(
      fc.property(file, fc.integer({ min: 1, max: 7 }), async (text, size) => {
        const bytes = Buffer.from(text)
        expect(await read(bytes, size)).toEqual(await read(bytes, bytes.length))
      }),
      { numRuns: cases(60) },
    )
  })

  test('a product’s rows need not be adjacent, even if another product has one of its SKUs', async () => {
    const { load, get } = await shop()
    const head = 'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n'
    const rows = ['a,A,Size,S,A-S,1', 'b,B,Size,S,A-M,1', 'c,C,Size,S,C-S,1', 'a,,,M,A-M,2', 'c,,,M,C-M,2']
    expect((await load(`${head}${rows.join('\n')}`)).json).toMatchObject({
      created: 3,
      rejected: [],
    })
    expect((await get('/api/admin/products/a')).json['variants']).toHaveLength(2)
  })

  test('a spool (the temporary file of an import) returns the same lines each time that it is read', async () => {
    const spool = await Spool.open()
    const lines = Array.from({ length: 5_000 }, (_, index) => `${index} ${'é漢😀'.repeat(index % 40)}`)
    for (const line of lines) await spool.appendLine(line)
    for (let time = 0; time < 2; time += 1) {
      const read: string[] = []
      for await (const line of spool.lines()) read.push(line)
      expect(read).toEqual(lines)
    }
    await spool.close()
  })

  test('an overlong line and invalid UTF-8 are rejected', async () => {
    const all = async (bytes: Buffer, max: number): Promise<string[]> => {
      const found: string[] = []
      for await (const line of readLines(pieces(bytes, 3), 'the file', max)) found.push(line)
      return found
    }
    expect(await all(Buffer.from('a\nbé\n\nc'), 10)).toEqual(['a', 'bé', '', 'c'])
    await expect(all(Buffer.from('x'.repeat(50)), 10)).rejects.toThrow('a line of more than 10')
    for (const wrong of [[0x61, 0xff], [0xc3]])
      await expect(all(Buffer.from(wrong), 10)).rejects.toThrow('UTF-8')
  })
})
