/** Checks of an installed `souk` command, which every kind of package must pass. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, globSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unzipSync } from 'fflate'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { addSampleCheckout } from '#cli/local/sample/shop.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { prepareCluster, until } from '#test/fixtures/real-cluster.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { runProgram, type Outcome } from '#test/harness/run-program.ts'
import { root } from '#test/repository/sources.ts'

/** The version that the tests give their packages, to tell them from the checkout. */
export const version = '9.0.0-rc.1'
const token = 'the-token-of-the-administrator'

/** Runs a program in `cwd`, asserts that it succeeds, and returns its output. */
export async function run(cwd: string, file: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(file, args, { cwd })
  expect(code, `${stdout}${stderr}`).toBe(0)
  return stdout.trim()
}

/** Creates `directory`, with the files that {@link expectWorkingShop} needs, and returns it. */
export function createProject(directory: string): string {
  mkdirSync(join(directory, 'backups'), { recursive: true })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(directory, 'token'), token)
  writeFileSync(join(directory, 'secret'), `k1:${Buffer.alloc(32, 1).toString('base64')}`)
  cpSync(join(root, 'examples/extensions/blog.ts'), join(directory, 'blog.ts'))
  return directory
}

/** Sells a lantern of the sample shop, and returns the order's invoice. */
async function sellLantern(url: string, adminToken: string): Promise<Record<string, string>> {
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
  return await post(`/admin/orders/${id}/invoice`, adminToken)
}

/** Sells a lantern, and finds its invoice in the archive of that month. */
async function expectArchivedInvoice(url: string): Promise<void> {
  const { issuedAt = '', timeZone } = await sellLantern(url, token)
  const month = new Date(issuedAt).toLocaleDateString('sv', { timeZone }).slice(0, 7)
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/api/admin/month-end/documents?month=${month}`, { headers })
  expect(Buffer.from(unzipSync(await response.bytes())['INV-000001.pdf']!).includes('/FontFile2')).toBe(true)
}

/** Runs a node with the command `souk`, and uses its threads, assets and lazily loaded modules. */
export async function expectWorkingShop(directory: string, souk: string): Promise<void> {
  expect(await run(directory, souk, '--version')).toBe(version)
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
  await command('import', join(root, 'cli/local/sample/catalog.csv'))
  const page = await request('/products/hammered-copper-table-lamp')
  const assets = page.match(/(?<=")\/(assets|drawings)\/[^" ]+/g) ?? []
  expect(assets.join()).toMatch(/\.css.*\/drawings\//)
  for (const path of [...assets, '/docs', '/metrics', '/api/admin/orders?q=ada']) await request(path)
  for (const path of ['merchant/open.md', 'merchant/product.png', 'project/CHANGELOG.md'])
    await request(`/cluster/manual/${path}`)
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

/** Starts the sample shop with `souk local`, and places an order. `installation` must stay as it is. */
export async function expectSampleShop(souk: string, installation: string): Promise<void> {
  const listFiles = (): string[] =>
    readdirSync(installation, { recursive: true, encoding: 'utf8' }).map(
      (path) => `${path} ${lstatSync(join(installation, path)).mtimeMs}`,
    )
  const before = listFiles()
  // Without these variables, the launcher starts the installation's own code, and uses the user's cache.
  const env = { SOUK_ENTRY: undefined, NODE_COMPILE_CACHE: undefined }
  const { cluster, close } = await prepareCluster({})
  onTestFinished(() => close(false))
  Object.assign(cluster.env, env, { XDG_CACHE_HOME: temporaryDirectory() })
  const local = async (...args: string[]): Promise<void> => {
    const place = ['--data', cluster.directory, '--base-port', String(cluster.basePort)]
    const outcome = await runProgram(souk, ['local', ...args, ...place], { cwd: tmpdir(), env: cluster.env })
    expect(outcome.code, outcome.stderr).toBe(0)
  }
  await local('up', '1')
  expect(await sellLantern(cluster.shop, cluster.adminToken())).toMatchObject({ number: 'INV-000001' })
  expect(await (await fetch(`${cluster.shop}/fr/`)).text()).toContain('lang="fr"')
  await local('down')
  expect(listFiles()).toEqual(before)
}

/** Runs `souk --version` after `script` has changed its Node.js. */
export function runPatched(souk: string, script: string): Promise<Outcome> {
  const env = { ...process.env, NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` }
  return runProgram(souk, ['--version'], { env })
}

/** Asserts that the command `souk` says what to install if Node.js is too old. */
export async function expectNodeAdvice(souk: string): Promise<void> {
  expect(
    await runPatched(souk, `Object.defineProperty(process.versions, 'node', { value: '20.0.0' })`),
  ).toEqual({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/Souk needs Node.js 26 or newer.\nsouk: install Node.js 26 .*\n$/),
  })
}
