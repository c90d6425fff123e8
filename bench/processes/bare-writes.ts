/** The write baseline: Hono and one better-sqlite3 insert per commit with synchronous=FULL. The argument is the database. */

import { serve } from '@hono/node-server'
import Database from 'better-sqlite3'
import { Hono } from 'hono'

process.on('disconnect', () => process.exit())

const database = new Database(process.argv[2])
database.pragma('journal_mode = WAL')
database.pragma('synchronous = FULL')
database.exec('CREATE TABLE items (id INTEGER PRIMARY KEY, user TEXT, sku TEXT, quantity INTEGER)')
const insert = database.prepare('INSERT INTO items (user, sku, quantity) VALUES (?, ?, ?)')

const app = new Hono()
app.post('/api/cart/items', async (context) => {
  const { sku, quantity } = await context.req.json<{ sku: string; quantity: number }>()
  insert.run(context.req.header('authorization'), sku, quantity)
  return context.json({ sku, quantity })
})
serve({ fetch: app.fetch, port: 0, hostname: '127.0.0.1' }, ({ port }) => process.send?.(port))
