// @module-tag slow

/**
 * Installs the packages, and exercises everything that bundling can break: threads, child processes, assets,
 * native modules and lazily loaded modules.
 */

import { isAscii } from 'node:buffer'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { unzipSync, zlibSync } from 'fflate'
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { addSampleCheckout } from '#scripts/cluster/sample-shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { toPdfRequest } from '#test/http/shop/invoices/documents.ts'
import { Thread } from '#util/thread.ts'

const root = join(import.meta.dirname, '../..')
const out = mkdtempSync(join(tmpdir(), 'souk package '))
const tarball = join(out, 'souk-9.0.0-rc.1.tgz')
const token = 'the-token-of-the-administrator'

async function run(cwd: string, file: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(file, args, { cwd })
  expect(code, `${stdout}${stderr}`).toBe(0)
  return stdout.trim()
}

function createProject(name: string): string {
  const directory = join(out, name)
  mkdirSync(join(directory, 'backups'), { recursive: true })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(directory, 'token'), token)
  writeFileSync(join(directory, 'secret'), `k1:${Buffer.alloc(32, 1).toString('base64')}`)
  cpSync(join(root, 'examples/extensions/blog.ts'), join(directory, 'blog.ts'))
  return directory
}

/** Sells a lantern, and finds its invoice in the archive of that month. */
async function expectArchivedInvoice(url: string): Promise<void> {
  const post = async (path: string, bearer: string, body?: object): Promise<Record<string, string>> => {
    const headers = {
      authorization: `Bearer ${bearer}`,
      'content-type': 'application/json',
      'idempotency-key': 'k',
    }
    const response = await fetch(`${url}/api${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
    expect(response.ok, `${path}: ${response.status}`).toBe(true)
    return (await response.json()) as Record<string, string>
  }
  const { token: guest = '' } = await post('/guests', '')
  await post('/cart/items', guest, { sku: 'LMP-HNG-BRS-S', quantity: 1 })
  const { id } = await post('/orders', guest, {
    hash: '*',
    contact: buyerContact,
    paymentMethod: 'bank-transfer',
  })
  const { issuedAt = '', timeZone } = await post(`/admin/orders/${id}/invoice`, token)
  const month = new Date(issuedAt).toLocaleDateString('sv', { timeZone }).slice(0, 7)
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/api/admin/month-end/documents?month=${month}`, { headers })
  expect(Buffer.from(unzipSync(await response.bytes())['INV-000001.pdf']!).includes('/FontFile2')).toBe(true)
}

async function expectWorkingShop(directory: string, souk: string): Promise<void> {
  expect(await run(directory, souk, '--version')).toBe('9.0.0-rc.1')
  expect(await run(directory, souk, 'help')).toContain('run a node')
  const { port, release } = await claimBasePort()
  const url = `http://127.0.0.1:${port}`
  const flags = `--name a --data data --http 127.0.0.1:${port} --p2p 127.0.0.1:${port + 1_001}
    --expect 1 --stop-delay 0s --secret-file secret --admin-token-file token
    --backup-to backups --backup-every 1h --extension blog.ts`
  const node = spawn(souk, ['start', ...flags.split(/\s+/)], {
    cwd: directory,
    env: { ...process.env, NODE_COMPILE_CACHE: '', CACHE_DIRECTORY: join(directory, 'cache') },
  })
  let log = ''
  for (const stream of [node.stdout, node.stderr]) stream.on('data', (text) => (log += String(text)))
  onTestFailed(() => console.error(log))
  onTestFinished(async () => {
    node.kill('SIGKILL')
    await release()
  })
  const command = (...args: string[]) =>
    run(directory, souk, ...args, '--url', url, '--admin-token-file', 'token')
  const request = async (path: string, image?: Buffer<ArrayBuffer>): Promise<string> => {
    const headers = path.startsWith('/api/')
      ? { authorization: `Bearer ${token}`, 'content-type': 'image/png' }
      : {}
    const response = await fetch(new URL(path, url), {
      headers,
      ...(image && { method: 'POST', body: image }),
    })
    expect(response.ok, `${path}: ${response.status}`).toBe(true)
    return await response.text()
  }

  await command('status', '--wait', '1m')
  expect(globSync('cache/*/*', { cwd: directory })).not.toEqual([])
  await command('import', join(root, 'scripts/sample-catalog.csv'))
  const page = await request('/products/hammered-copper-table-lamp')
  const assets = page.match(/(?<=")\/(assets|drawings)\/[^" ]+/g) ?? []
  expect(assets.join()).toMatch(/\.css.*\/drawings\//)
  for (const path of [...assets, '/docs', '/metrics', '/api/admin/orders?q=ada']) await request(path)
  expect(page).toContain('<a href="/blog">Blog</a>')
  expect(await request('/blog/feed.xml')).toContain('<feed ')
  // The tax rates are checked against the address rules of their countries.
  await addSampleCheckout(new ClusterClient(url, join(directory, 'token')))
  const image = await request('/api/admin/images', readFileSync(join(root, 'docs/storefront.png')))
  await request((JSON.parse(image) as { src: string }).src)
  await expectArchivedInvoice(url)
  const registration = await fetch(`${url}/api/accounts`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ email: 'ada@example.org', password: 'thisismypassword' }),
  })
  expect(await registration.text()).toContain('too easy to guess')
  await request('/api/admin/month-end')
  await command('export', 'orders')
  await until(
    'a scheduled backup exists',
    () => globSync('backups/shops/*/*/full/*', { cwd: directory }).length > 0,
  )
  await command('backup', 'shop.backup')
  await run(directory, souk, 'restore', 'shop.backup', '--data', 'restored', '--copy')
  node.kill()
  expect(await once(node, 'exit')).toEqual([0, null])
  expect(log.split('\n').filter((line) => !/^$|"level":"(info|warn)"/.test(line))).toEqual([])
}

/** Checks the blog against the installed typings, with the configuration that the guide gives. */
async function expectTypings(directory: string, isInNodeModules: boolean): Promise<void> {
  const guide = readFileSync(join(root, 'docs/extending/extensions.md'), 'utf8')
  const config = /(?<=```json\n).*?(?=```)/s
    .exec(guide)![0]
    .replace('/usr/', isInNodeModules ? './none/' : './usr/')
  writeFileSync(
    join(directory, 'tsconfig.json'),
    JSON.stringify({ ...JSON.parse(config), files: ['blog.ts'] }),
  )
  await run(directory, join(root, 'node_modules/.bin/tsc'))
}

beforeAll(async () => {
  await run(
    root,
    'node',
    'scripts/package/main.ts',
    '--out',
    out,
    '--version=9.0.0-rc.1',
    '--compression=none',
  )
})
afterAll(() => rmSync(out, { recursive: true }))

test.each([
  ['npm', ['install', '--prefer-offline']],
  ['pnpm', ['exec', '--yes', '--prefer-offline', '--', 'pnpm@12.31.0', 'add']],
])('the tarball runs a shop when %s installs it', async (name, args) => {
  const directory = createProject(name)
  await run(directory, 'npm', ...args, tarball)
  await expectTypings(directory, true)
  expect(globSync('*.ts', { cwd: join(directory, 'node_modules/souk/examples/extensions') })).toContain(
    'reviews.ts',
  )
  await expectWorkingShop(directory, join(directory, 'node_modules/.bin/souk'))
})

test(
  'the Debian package runs a shop, and takes at most 244 MB',
  needs(linux, program('dpkg-deb', 'dpkg')),
  async () => {
    const directory = createProject('deb')
    const [deb = ''] = globSync('*.deb', { cwd: out })
    expect(await run(out, 'dpkg-deb', '--field', deb, 'Version')).toBe('9.0.0~rc.1')
    expect(1_024 * Number(await run(out, 'dpkg-deb', '--field', deb, 'Installed-Size'))).toBeLessThan(244e6)
    await run(out, 'dpkg-deb', '--extract', deb, directory)
    expect(
      readFileSync(join(directory, 'usr/share/souk/docs/operating/troubles/quorum-lost.md'), 'utf8'),
    ).toContain('souk recover')
    await expectTypings(directory, false)
    await expectWorkingShop(directory, join(directory, 'usr/bin/souk'))
  },
)

test('every lazily loaded chunk of the bundle can be imported', async () => {
  const lib = join(out, 'bundle/lib')
  const chunks = globSync('*.js', { cwd: lib }).filter(
    (name) => !/^main\.js$|-(worker|thread|process)\.js$/.test(name),
  )
  expect(chunks.toSorted().join()).toMatch(/nodemailer.*stripe/)
  await run(
    lib,
    'node',
    '--input-type=module',
    '--eval',
    chunks.map((name) => `await import('./${name}')`).join('\n'),
  )
})

test('the bundle renders the same e-invoice as the unbundled sources', async () => {
  const logo = { width: 1, height: 1, bytes: zlibSync(new Uint8Array([255, 0, 0])) }
  const render = async (path: string): Promise<Buffer> => {
    const thread = new Thread<object, Uint8Array>(pathToFileURL(path))
    return Buffer.from(await thread.call({ ...toPdfRequest(), logo }))
  }
  const bundled = await render(join(out, 'bundle/lib/http-shop-invoices-pdf-worker.js'))
  expect(bundled.includes('factur-x.xml')).toBe(true)
  expect(bundled.equals(await render(join(root, 'http/shop/invoices/pdf/worker.ts')))).toBe(true)
})

test('every chunk of the bundle is pure ASCII, so that V8 stores it with one byte per character', () => {
  const chunks = globSync(join(out, 'bundle/lib/*.js'))
  expect(chunks).not.toEqual([])
  expect(chunks.filter((path) => !isAscii(readFileSync(path)))).toEqual([])
})

/** Runs `souk --version` after `script` has changed its Node.js. */
function runPatched(script: string) {
  const env = { ...process.env, NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` }
  return runProgram(join(out, 'bundle/bin/souk'), ['--version'], { env })
}

test('a stack trace from the bundle names the original source file and line', async () => {
  const { stderr } = await runPatched(
    `const { parse } = JSON; JSON.parse = (text) => text.includes('9.0.0') ? null : parse(text)`,
  )
  const line = Number(/^souk: TypeError.*\n +at version \(cli\/main\.ts:(\d+)\)/.exec(stderr)?.[1])
  expect(readFileSync(join(root, 'cli/main.ts'), 'utf8').split('\n')[line - 1]).toContain('JSON.parse')
})

test('on a Node.js that is too old, the bundle exits with a message that names the required version', async () => {
  const { code, stderr } = await runPatched(
    `Object.defineProperty(process.versions, 'node', { value: '20.0.0' })`,
  )
  expect(code).toBe(1)
  expect(stderr).toEqual(expect.stringContaining('Souk needs Node.js 26 or newer'))
})

test('THIRD-PARTY-LICENSES covers both the bundled packages and the copied assets', () => {
  const text = readFileSync(join(out, 'bundle/THIRD-PARTY-LICENSES'), 'utf8')
  for (const name of ['yjs', 'libp2p', 'htmx.org', '@fontsource-variable/figtree', 'dejavu-fonts-ttf'])
    expect(text).toContain(`\n${name} `)
})
