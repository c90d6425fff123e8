/** CLI commands against nodes with the real HTTP app. */

import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import type { CommandResult } from '#cli/command.ts'
import { loadCommand, loadCommands } from '#cli/commands.ts'
import { CliError, describeError } from '#cli/errors.ts'
import { saveFile } from '#cli/files.ts'
import { slowPollIntervalMs } from '#cli/wait.ts'
import { retireMember } from '#node/core/cluster/commands.ts'
import { createBackupKey } from '#server/backup/backup-key.ts'
import { parseCommandLine } from '#server/flags/command-line.ts'
import { processHeap } from '#server/runtime/idle-gc.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  adminToken,
  asAdmin,
  fetchFrom,
  openShop,
  startShop,
  stock,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { waitTimeoutMs } from '#test/fixtures/simulated-cluster.ts'
import { souk as program } from '#test/fixtures/souk.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { shortenPauses } from '#test/fixtures/timers.ts'
import { createWorkbook } from '#test/fixtures/workbook.ts'

const directory = mkdtempSync(join(tmpdir(), 'souk-commands-'))
const file = (name: string): string => join(directory, name)
let shop: TestShop
let url = ''

beforeAll(async () => {
  shop = await openShop()
  await stock(shop.app)
  url = `http://127.0.0.1:${(await listenLocally(shop.app.app)).port}`
  writeFileSync(file('token'), `${adminToken}\n`)
})
beforeEach(() => shortenPauses(slowPollIntervalMs))
afterAll(async () => {
  await shop.close()
  rmSync(directory, { recursive: true })
})

async function souk(name: string, ...args: string[]): Promise<CommandResult> {
  const command = await loadCommand(name)
  if (command === null) throw new Error(`no command ${name}`)
  const environment = { SOUK_URL: url, SOUK_ADMIN_TOKEN_FILE: file('token') }
  const result = await command.run({
    ...parseCommandLine(command, args, environment),
    variables: {},
    commands: loadCommands,
  })
  return result ?? { json: null, text: '' }
}

test('`souk status` starts with the health summary', async () => {
  expect((await souk('status', '--wait', '10s')).text).toMatch(/^The cluster is healthy\.\n\nNODE {2}ROLE/)
})

test('`souk events` lists the election of the primary with its time', async () => {
  expect((await souk('events')).text).toMatch(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d {2}n1 is the primary\.$/m)
})

test('--json prints only JSON', async () => {
  const { code, stdout } = await program('status', '--json', '--url', url)
  expect(code).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({ primary: { node: 'n1' }, members: [{ node: 'n1' }] })
})

test('`souk primary NODE` transfers the primary role to that node', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const there = `http://127.0.0.1:${(await listenLocally(app.app)).port}`
  for (const node of ['n3', 'n2']) {
    expect((await souk('primary', node, '--url', there)).text).toBe(`${node} is the primary.`)
    await vi.waitFor(() => expect(cluster.primary?.name).toBe(node), waitTimeoutMs)
  }
})

test('`souk status`, `backup` and `restore` report failure without waiting if no node has a product’s image', async () => {
  const { app, cluster } = await startShop({ nodes: 1 })
  const there = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  const images = [{ src: `/pictures/${'0'.repeat(32)}/320x320.webp`, alt: '' }]
  await cluster
    .host('n1')
    .api.catalog.change([replace('poster', { images, variants: [variant('POSTER', 100)] })], 'test')
  await vi.waitFor(
    () => expect(cluster.host('n1').api.cluster.view().condition.state).toBe('troubled'),
    waitTimeoutMs,
  )
  expect((await souk('status', ...there)).exitCode).toBe(1)
  await expect(souk('status', '--wait', '1h', ...there)).rejects.toThrow('on no live member (images: 1)')
  await expect(souk('backup', file('partial.backup'), ...there)).rejects.toThrow('but is incomplete')
  expect(existsSync(file('partial.backup'))).toBe(true)
  expect((await souk('restore', file('partial.backup'))).exitCode).toBe(1)
})

test('`souk status` at a removed node does not list the members, of which it hears nothing', async () => {
  const { cluster, app, apps } = await startShop({ nodes: 3 })
  cluster.mayLog = /this node was removed/
  const there = ['--url', `http://127.0.0.1:${(await listenLocally(apps[1]!.app)).port}`]
  await app.node.cluster.removeMember(cluster.host('n2').name)
  await vi.waitFor(() => expect(apps[1]!.node.cluster.ready().isRemoved).toBe(true), waitTimeoutMs)
  const { text } = await souk('status', ...there)
  expect(text).toMatch(/^n2 was removed from the cluster\.\n.*\n\nReported by n2/)
})

test('`souk remove` says that its removal is unfinished if the quorum is lost halfway', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const there = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  await cluster.host('n1').parts.log.submit(retireMember, { id: cluster.host('n2').id, confirmed: false })
  const listKinds = () => app.node.cluster.health().troubles.map(({ kind }) => kind)
  await vi.waitFor(() => expect(cluster.voters()).toHaveLength(2), waitTimeoutMs)
  await vi.waitFor(() => expect(listKinds()).toEqual(['unfinished-removal']), waitTimeoutMs)
  cluster.host('n3').kill()
  await vi.waitFor(() => expect(listKinds()).toContain('no-majority'), waitTimeoutMs)
  await expect(souk('remove', 'n2', ...there)).rejects.toThrow(
    /Start n3.*\nThe removal of n2 has not finished/,
  )
})

test('`souk remove` and `souk drain` wait until every other member has a copy of the node’s images', async () => {
  const { app, cluster } = await startShop({ nodes: 3 })
  const there = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  const { api } = cluster.host('n1')
  const resume = Promise.withResolvers<void>()
  const slow = cluster.host('n3')
  slow.images.writing = () => resume.promise
  void cluster.host('n2').api.images.add([{ width: 1, height: 1, bytes: new Uint8Array(1) }])
  await vi.waitFor(() => expect(api.cluster.view().fetching).toEqual(['n3']), waitTimeoutMs)
  // `remove` comes first, because it would wait 15 seconds for the HTTP port of a node that drains.
  await expect(souk('remove', 'n2', '--wait', '0s', ...there)).rejects.toThrow(
    'n3 (images: 1 of 1 left). It is still a member',
  )
  expect(api.cluster.view().members[1]).toMatchObject({ node: 'n2', removing: true })
  await api.cluster.cancelRemoval(cluster.host('n2').name)
  await expect(souk('drain', 'n2', '--wait', '0s', ...there)).rejects.toThrow('is still being copied to n3')
  resume.resolve()
  expect((await souk('drain', 'n2', '--wait', '1m', ...there)).text).toBe('n2 is drained.')
})

test('`souk log-level` changes only the named node, even if the request goes through another node', async () => {
  const { cluster, app } = await startShop({ nodes: 3 })
  const there = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  const requests: string[] = []
  for (const { name, api } of cluster.hosts)
    api.cluster.logLevelRequested.on((level) => requests.push(`${name} ${level}`))
  expect((await souk('log-level', 'n2', 'debug', ...there)).text).toBe('n2 logs at level debug.')
  cluster.host('n3').kill()
  await expect(souk('log-level', 'n3', 'warn', ...there)).rejects.toThrow("n3 can't be reached")
  await expect(souk('log-level', 'n9', 'warn', ...there)).rejects.toThrow('no member is called n9')
  expect(requests).toEqual(['n2 debug'])
  const level = await fetchFrom(app, '/api/admin/log-level', { headers: asAdmin })
  // The test nodes share one logger.
  expect(level.json).toEqual({ level: 'debug' })
})

test('export and import round-trip the catalog, and a dry run lists each difference', async () => {
  await expect(souk('export', '--json')).rejects.toThrow('--json needs --to FILE')
  const exported = await souk('export', '--to', file('all.csv'), '--json')
  expect(exported.json).toEqual({ file: file('all.csv'), stale: false })
  expect(statSync(file('all.csv')).mode & 0o777).toBe(0o600)
  writeFileSync(file('new.csv'), readFileSync(file('all.csv'), 'utf8').replace('129.99', '99.99'))
  // With --restore, the shirt's unedited description is read too, and its script causes a warning.
  const dry = await souk('import', file('new.csv'), '--dry-run', '--restore')
  expect(dry.text).toMatch(
    new RegExp(
      String.raw`lamp updated: variants\.LAMP\.price .* → .*\nwarning: .*script\.\n.*shirt\n.*--confirm .*\n` +
        '0 created, 1 updated, .* nothing was changed$',
    ),
  )
  const real = await souk('import', file('new.csv'), '--by', 'Ada Ö.')
  expect(real.exitCode).toBe(0)
  expect(real.json).toEqual(expect.objectContaining({ updated: 1, rejected: [] }))
  expect((await souk('import', file('new.csv'))).text).toMatch(/^0 created, 0 updated/m)
})

test('`souk import --confirm` imports what a dry run showed, once, and names what has changed since', async () => {
  const { app } = await startShop()
  const own = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  writeFileSync(file('two.csv'), 'Handle,Title,Variant Price\nmug,Mug,5\nsocks,Socks,9\n')
  writeFileSync(file('socks.csv'), 'Handle,Title,Variant Price\nsocks,Wool socks,12\n')
  const { text } = await souk('import', file('two.csv'), '--dry-run', ...own)
  expect(text).toMatch(/mug created: .*price 500 USD/)
  const id = /--confirm (\S+)/.exec(text ?? '')![1]!
  await souk('import', file('socks.csv'), ...own)
  await expect(souk('import', file('two.csv'), '--confirm', id, ...own)).rejects.toThrow('leave them out')
  const rejected = [{ line: 3, reason: 'the product socks has changed since the preview' }]
  for (let count = 0; count < 2; count += 1)
    expect(await souk('import', '--confirm', id, ...own)).toMatchObject({
      exitCode: 1,
      json: { created: 1, rejected },
    })
  await expect(souk('import', '--confirm', 'unknown', ...own)).rejects.toThrow('has expired')
})

test('`souk import` prints the URL that shows the progress of copying images, except with --link-images', async () => {
  const row = 'vase,Vase,5,https://old.example/vase.jpg'
  writeFileSync(file('vase.csv'), `Handle,Title,Variant Price,Image Src\n${row}\n`)
  const { app } = await startShop()
  const own = ['--url', `http://127.0.0.1:${(await listenLocally(app.app)).port}`]
  expect((await souk('import', file('vase.csv'), '--link-images', ...own)).text).not.toContain('images')
  expect(await app.node.remoteImages.status()).toMatchObject({ state: 'idle' })
  expect((await souk('import', file('vase.csv'), ...own)).text).toContain(`see ${own[1]}/admin/images`)
})

test('`souk import` names --sheet if a workbook has several sheets', async () => {
  writeFileSync(file('two.xlsx'), createWorkbook({ Old: [['SKU']], New: [['SKU']] }))
  await expect(souk('import', file('two.xlsx'))).rejects.toThrow(/"Old".*"New".*--sheet/)
})

test('an import with an invalid line exits with 1 and reports the line', async () => {
  writeFileSync(file('bad.jsonl'), '{"handle":"x"}\n')
  const { exitCode, text } = await souk('import', file('bad.jsonl'))
  expect(exitCode).toBe(1)
  expect(text).toEqual(expect.stringMatching(/^line 1 rejected: /))
  await expect(souk('import', file('missing.csv'))).rejects.toThrow(/can't read .*missing\.csv: no such file/)
  await expect(souk('import', file('token'))).rejects.toThrow('pass --format')
})

test('the process exits with the exit code in a command’s result', async () => {
  writeFileSync(file('invalid.jsonl'), '{"handle":"x"}\n')
  const flags = ['--url', url, '--admin-token-file', file('token')]
  const outcome = await program('import', file('invalid.jsonl'), ...flags)
  expect(outcome).toMatchObject({ code: 1, stdout: expect.stringMatching(/^line 1 rejected: /) })
})

test('an interrupted download leaves the previous file intact', async () => {
  writeFileSync(file('orders.csv'), 'good')
  const broken = async function* (): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from('half'))
    throw new TypeError('terminated', { cause: new Error('other side closed') })
  }
  await expect(saveFile(file('orders.csv'), broken())).rejects.toThrow('the download was interrupted')
  expect(readFileSync(file('orders.csv'), 'utf8')).toBe('good')
  expect(existsSync(file('orders.csv.part'))).toBe(false)
})

test('a download into a missing directory names that directory', async () => {
  await expect(saveFile(file('missing/shop.backup'), Readable.from([]))).rejects.toThrow(
    `the directory ${file('missing')} does not exist; create it first`,
  )
})

test('a download survives garbage collection before it is read', async () => {
  const client = new ClusterClient(url, file('token'))
  const { pieces } = await client.download('/api/admin/backup', waitTimeoutMs)
  // Finalizers run on a later event loop tick.
  for (let round = 0; round < 2; round += 1) {
    await setImmediate()
    processHeap().collect()
    await setImmediate()
  }
  await saveFile(file('collected.backup'), pieces)
  expect((await souk('restore', file('collected.backup'))).text).toContain('orders: ')
})

test('`souk key --revoke` fails without the name of a key', async () => {
  await expect(souk('key', '--revoke')).rejects.toThrow('NAME is missing')
})

/** Returns what the program prints for a command that fails, and its exit code. */
function fail(...[name = '', ...args]: string[]): Promise<{ text: string; exitCode: number }> {
  return souk(name, ...args).then(({ text, exitCode = 0 }) => ({ text, exitCode }), describeError)
}

test('every command fails in plain words if its operand names nothing', async () => {
  const none = file('none')
  const calls: [string[], string][] = [
    [['key', 'none', '--revoke'], 'there is no API key named none'],
    [['token', 'revoke', '5f0c81d2a7e4'], 'no valid join token has this ID'],
    [['drain', 'N1'], 'N1'],
    [['drain', 'n9', '--undo'], 'n9'],
    [['primary', 'N1'], 'N1'],
    [['remove', 'N1', '--yes'], 'N1'],
    [['replace', 'N1', '--yes'], 'N1'],
    [['log-level', 'N1', 'debug'], 'N1'],
    [['backup', 'verify', none], `there is no backup at ${none}`],
    [['backup', 'verify', file('token/below')], 'below'],
    [['backup', 'discard', '01234567', '--backup-to', directory], 'holds no cluster 01234567'],
    [['backup', directory], 'is a directory; name a file'],
    [['export', '--to', directory], 'is a directory; name a file'],
    [['export', '--to', `${none}/all.csv`], 'does not exist'],
    [['restore', none], `there is no backup at ${none}`],
    [['recover', '--data', none], none],
    [['import', `${none}.csv`], 'no such file'],
    [['import', directory, '--format', 'csv'], directory],
    [['import', '--confirm', 'none'], 'has expired'],
    [['payments', 'check', 'none'], 'none is not configured'],
  ]
  for (const [args, reason] of calls) {
    const { text, exitCode } = await fail(...args)
    expect.soft(exitCode, args.join(' ')).toBeGreaterThan(0)
    expect.soft(text, args.join(' ')).toContain(reason)
    expect.soft(text, args.join(' ')).not.toMatch(/\bE[A-Z]{4,}\b|\n +at /)
  }
  expect(existsSync(none)).toBe(false)
  // An operand in capitals is free text. `join` needs a host, and `local` has tests of its own.
  const untried = [...(await loadCommands())]
    .filter(([name, { operands }]) => /[A-Z]/.test(operands.join()) && !calls.some(([[one]]) => one === name))
    .map(([name]) => name)
  expect(untried.filter((name) => name !== 'join' && name !== 'local')).toEqual([])
})

test('`souk key --revoke` lists the keys if the name differs in case, or was revoked already', async () => {
  await souk('key', 'warehouse', '--role', 'orders')
  expect(await fail('key', 'Warehouse', '--revoke')).toEqual({
    text: 'there is no API key named Warehouse, so nothing was revoked; the keys are: warehouse',
    exitCode: 1,
  })
  expect((await souk('key', 'warehouse', '--revoke')).text).toBe('Revoked the API key warehouse.')
  expect((await fail('key', 'warehouse', '--revoke')).exitCode).toBe(1)
})

test.for([['backup'], ['export', '--to'], ['export', 'orders', '--to']])(
  '`souk %s` replaces its own earlier file, but asks before it overwrites another',
  async ([name = '', ...args]) => {
    const notes = file('notes.txt')
    writeFileSync(notes, 'Call the bank')
    expect(await fail(name, ...args, notes)).toEqual({ text: expect.stringContaining('--yes'), exitCode: 3 })
    expect(readFileSync(notes, 'utf8')).toBe('Call the bank')
    await souk(name, ...args, notes, '--yes')
    expect(readFileSync(notes, 'utf8')).not.toContain('Call the bank')
    await souk(name, ...args, notes)
  },
)

test('`souk backup` replaces an encrypted file only if its key opens that', async () => {
  for (const key of ['one.key', 'other.key']) writeFileSync(file(key), await createBackupKey())
  const backUp = (key: string) => fail('backup', file('secret.backup'), '--backup-key-file', file(key))
  expect((await backUp('one.key')).exitCode).toBe(0)
  expect((await backUp('one.key')).exitCode).toBe(0)
  expect((await backUp('other.key')).exitCode).toBe(3)
})

test('`souk import` warns about a misspelled column, which it ignores', async () => {
  writeFileSync(file('misspelled.csv'), 'Handle,Titel\nlamp,Lamp\n')
  expect((await souk('import', file('misspelled.csv'), '--dry-run')).text).toContain(
    'ignored columns: Titel (1 value)',
  )
})

test('`souk import --language` previews one language, and names the products that lose a value', async () => {
  const rows = ['V,Vase,5,en,', 'V,Glasvase,5,de,18', 'K,Krug,5,de,']
  writeFileSync(file('languages.csv'), `SKU,Name,Regular price,Language,Minimum age\n${rows.join('\n')}\n`)
  const { text } = await souk('import', file('languages.csv'), '--dry-run', '--language', 'de')
  expect(text).toContain('Minimum age is "18" for 1 product: glasvase')
  expect(text).toContain('2 created')
})

test('an import reports its warnings and the variants that it keeps or deletes', async () => {
  const head =
    'Handle,Title,Body (HTML),Option1 Name,Option1 Value,Variant Price\njar,Jar,<video></video>,Size,S,1\n'
  writeFileSync(file('jars.csv'), `${head}jar,,,,M,2\n`)
  writeFileSync(file('jar.txt'), head)
  expect((await souk('import', file('jars.csv'))).text).toMatch(
    /^warning: .*video\.\n  1 product: jar\n1 created/,
  )
  expect((await souk('import', file('jar.txt'))).text).toContain('1 variant not in the file: kept')
  const { text } = await souk('import', file('jar.txt'), '--delete-variants')
  expect(text).toContain('1 variant not in the file: deleted')
})

test('a wrong token prints a hint about --admin-token-file', async () => {
  writeFileSync(file('wrong'), 'another-token')
  const wrong = souk('primary', '--admin-token-file', file('wrong'))
  await expect(wrong).rejects.toThrow('or an API key with --admin-token-file')
  await expect(souk('primary', '--admin-token-file', file('none'))).rejects.toThrow(
    /can't read the token file .*none: no such file/,
  )
})

test('the CLI never sends the admin token to a server that is not a Souk node', async () => {
  const tokens: unknown[] = []
  const foreignServer = createServer(({ headers }, response) => {
    tokens.push(headers.authorization)
    response.end('<html></html>')
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void foreignServer.close())
  await once(foreignServer, 'listening')
  const there = ['--url', `http://127.0.0.1:${(foreignServer.address() as AddressInfo).port}`]
  const calls = [['status', '--wait', '0s'], ['backup', file('none')], ['export'], ['key'], ['primary']]
  for (const [name = '', ...args] of calls)
    await expect(souk(name, ...args, ...there)).rejects.toBeInstanceOf(CliError)
  expect(new Set(tokens)).toEqual(new Set([undefined]))
})

test('the CLI reports a 403 from a load balancer differently from an unreachable node', async () => {
  const balancer = createServer((_request, response) => response.writeHead(403).end()).listen(0, '127.0.0.1')
  onTestFinished(() => void balancer.close())
  await once(balancer, 'listening')
  const there = `http://127.0.0.1:${(balancer.address() as AddressInfo).port}`
  await expect(souk('primary', '--url', there)).rejects.toThrow('allow this machine in the proxy')
})

test('an API key can be created, used within its role, and revoked', async () => {
  writeFileSync(file('clerk'), (await souk('key', 'Ada Ö.', '--role', 'catalog', '--for', '30d')).text)
  expect(readFileSync(file('clerk'), 'utf8')).toMatch(/^souk_[\w-]{43}$/)
  const asClerk = ['--admin-token-file', file('clerk')]
  writeFileSync(file('clerk.csv'), 'Handle,Title,Variant Price\nclerks-pen,Pen,1.50\n')
  expect((await souk('import', file('clerk.csv'), ...asClerk)).text).toMatch(/^1 created/m)
  await expect(souk('primary', ...asClerk)).rejects.toThrow(
    /requires an API key with the role owner or operator; yours is catalog/,
  )
  await expect(souk('key', 'Bob', '--role', 'reader', '--for', '999999999d')).rejects.toThrow(
    '--for: at most',
  )
  expect((await souk('key')).text).toMatch(/^NAME .*\nAda Ö\. +catalog +admin /)
  await souk('key', 'Ada Ö.', '--revoke')
  await expect(souk('import', file('clerk.csv'), ...asClerk)).rejects.toThrow(
    'this key is unknown, revoked or expired',
  )
})
