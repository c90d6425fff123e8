/**
 * The read baseline: `node:http` and one indexed better-sqlite3 query, returning the same bytes as Souk without validation
 * or versioning. It serves an indexed copy of the database named by its argument.
 */

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import Database from 'better-sqlite3'

process.on('disconnect', () => process.exit())

const file = `${process.argv[2]}-bare`
const source = new Database(process.argv[2], { readonly: true })
source.prepare('VACUUM INTO ?').run(file)
source.close()
const database = new Database(file)
database.exec(`
  CREATE INDEX products_by_category_title ON products (category, status, title_key, handle);
  CREATE INDEX products_by_category_price ON products (category, status, price, handle);
  CREATE INDEX products_by_category_created ON products (category, status, created_version, handle);
  CREATE TABLE counts (category TEXT PRIMARY KEY, count INTEGER NOT NULL) WITHOUT ROWID;
  INSERT INTO counts SELECT category, count(*) FROM products WHERE status = 'active' GROUP BY category;
`)
const one = database.prepare('SELECT json FROM products WHERE handle = ?').pluck()
const versionText = (
  JSON.parse(database.prepare(`SELECT value FROM meta WHERE key = 'catalog'`).pluck().get() as string) as {
    version: number
  }
).version.toString()

type Sort = {
  column: string
  index: string
  sign: string
  direction: string
  first: [string | number, string]
}
const last: [number, string] = [Number.MAX_SAFE_INTEGER, '\u{10ffff}']
const sorts: { [name: string]: Sort } = {
  title: { column: 'title_key', index: 'title', sign: '>', direction: 'ASC', first: ['', ''] },
  price: { column: 'price', index: 'price', sign: '>', direction: 'ASC', first: [-1, ''] },
  newest: { column: 'created_version', index: 'created', sign: '<', direction: 'DESC', first: last },
}
const lists = Object.fromEntries(
  Object.entries(sorts).map(([name, { column, index, sign, direction }]) => [
    name,
    database.prepare(
      `SELECT json, ${column} AS key, handle FROM products INDEXED BY products_by_category_${index}
       WHERE category = ? AND status = 'active' AND (${column}, handle) ${sign} (?, ?)
       ORDER BY ${column} ${direction}, handle ${direction} LIMIT ?`,
    ),
  ]),
)
const count = database.prepare('SELECT count FROM counts WHERE category = ?').pluck()

type Row = { json: string; key: string | number; handle: string }

function list(query: URLSearchParams): string {
  const category = query.get('category') ?? ''
  const sort = query.get('sort') ?? 'title'
  const limit = Number(query.get('limit'))
  const cursor = query.get('cursor')
  const [key, handle] =
    cursor === null
      ? (sorts[sort] as Sort).first
      : (JSON.parse(Buffer.from(cursor, 'base64url').toString()) as [string, string, string]).slice(1)
  const rows = lists[sort]?.all(category, key, handle, limit + 1) as Row[]
  const items = rows.slice(0, limit)
  const end = items.at(-1)
  const next =
    rows.length > limit && end !== undefined
      ? Buffer.from(JSON.stringify([`list:${sort}`, end.key, end.handle])).toString('base64url')
      : null
  return `{"items":[${items.map(({ json }) => json).join(',')}],"next":${JSON.stringify(next)},"total":${String(count.get(category))},"catalogVersion":${versionText}}`
}

const server = createServer((request, response) => {
  const url = request.url ?? ''
  const at = url.indexOf('?')
  const text =
    at < 0
      ? (one.get(url.slice('/api/products/'.length)) as string)
      : list(new URLSearchParams(url.slice(at)))
  response.writeHead(200, { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(text) })
  response.end(text)
})
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))
