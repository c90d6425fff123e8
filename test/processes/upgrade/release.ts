/**
 * The entry point of a node that runs the shop and version `TEST_VERSION` of a test module. Version 2 has the
 * feature level after `TEST_LEVEL`. It adds a column, a command and a query, and changes a rule: a new memo
 * is pinned. The test calls the module over the Unix socket `TEST_SOCKETS/NODE`. The next release's test runs
 * this file as version 1, so these variables and paths must stay.
 */

import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { z } from 'zod'
import { defineApplication } from '#node/core/application.ts'
import type { LogRows } from '#node/core/log/rows.ts'
import { command, defineModule, query, succeeded, type Database } from '#node/core/module.ts'
import { application } from '#server/modules.ts'
import { isSoukError } from '#util/errors.ts'

type Rows = { readonly memos: Database['connection'] }

const version = Number(process.env['TEST_VERSION'])
const nextLevel = Number(process.env['TEST_LEVEL'] ?? application.commands.featureLevel) + 1
const featureLevel = version === 1 ? nextLevel - 1 : nextLevel
const empty = z.object({})
const pinsNewMemos = { level: nextLevel }

const add = command('memo.add', {
  level: 1,
  body: empty,
  apply(rows: Rows & LogRows, _body, { index }) {
    const { memos } = rows
    memos.run('INSERT INTO memos (id) VALUES (?)', index)
    if (version === 2 && rows.supports(pinsNewMemos))
      memos.run('UPDATE memos SET is_pinned = 1 WHERE id = ?', index)
    return succeeded(null)
  },
})
const count = query('memo-count', { level: 1, request: empty, response: z.int() })

const pinAll = command('memos.pin', {
  level: nextLevel,
  body: empty,
  apply({ memos }: Rows) {
    memos.run('UPDATE memos SET is_pinned = 1')
    return succeeded(null)
  },
})
const countPinned = query('pinned-memo-count', { level: nextLevel, request: empty, response: z.int() })

const memosModule = defineModule({
  name: 'memos',
  tables: { memos: 'voters' },
  meta: {},
  migrations: {
    shop: [
      'CREATE TABLE memos (id INTEGER PRIMARY KEY)',
      { level: nextLevel, additive: 'ALTER TABLE memos ADD COLUMN is_pinned INTEGER' },
    ].slice(0, version),
  },
  rows: ({ connection }): Rows => ({ memos: connection }),
  commands: [add, pinAll].filter(({ level }) => level <= featureLevel),
  create({ log, stores, nodeConfig }) {
    const countMemos = (where: string) =>
      stores.shop.memos.numbers(`SELECT id FROM memos WHERE ${where}`).length
    log.handleQuery(count, () => countMemos('true'))
    if (featureLevel >= countPinned.level) log.handleQuery(countPinned, () => countMemos('is_pinned'))
    const calls: Record<string, () => Promise<unknown>> = {
      '/version': async () => version,
      '/add': () => log.propose(add, log.freshCommandId(), {}),
      '/count': () => log.query(count, {}),
      '/pin-all': () => log.propose(pinAll, log.freshCommandId(), {}),
      '/count-pinned': () => log.query(countPinned, {}),
    }
    const socket = join(process.env['TEST_SOCKETS'] ?? '', nodeConfig.node)
    rmSync(socket, { force: true })
    createServer(({ url = '' }, response) => {
      void calls[url]?.()
        .catch((error: unknown) => (isSoukError(error) ? `${error.code}: ${error.message}` : String(error)))
        .then((value) => response.end(JSON.stringify(value)))
    }).listen(socket)
    return {}
  },
})

Object.assign(
  application,
  defineApplication({ featureLevel, modules: [...application.modules, memosModule] }),
)
await import('#cli/main.ts')
