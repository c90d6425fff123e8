/** Tests extensions in real nodes, which the launcher starts from the bundle. */

import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { prepareCluster, until } from '#test/fixtures/real-cluster.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { runProgram } from '#test/harness/run-program.ts'

const root = join(import.meta.dirname, '../..')

function write(name: string, text: string): string {
  const path = join(temporaryDirectory(), name)
  writeFileSync(path, text)
  return path
}

const careless = `export default { apiVersion: 1, name: 'careless', setup(souk) {
  souk.route('GET', '/careless', (shop) => {
    Promise.reject('a floating promise')
    setTimeout(() => { throw new Error('a timer') })
    shop.write(() => { throw 'a write that nothing awaits' })
    return { json: 'ok' }
  })
} }`

test('a cluster keeps serving the blog extension while another extension throws errors, and reports a node whose extension file differs', async () => {
  const { cluster, close } = await prepareCluster({})
  onTestFinished(({ task }) => close(task.result?.state === 'fail'))
  const blog = join(temporaryDirectory(), 'blog.ts')
  cpSync(join(root, 'examples/extensions/blog.ts'), blog)
  const other = write('careless.js', careless)
  await cluster.command('up', '3', '--no-sample', '--extension', blog, '--extension', other)
  const read = async (node: string, path: string) => await (await fetch(cluster.url(node, path))).text()
  const post = (path: string, fields: Record<string, string>, cookie = '') => {
    const request = { method: 'POST', body: new URLSearchParams(fields), headers: { cookie } }
    return fetch(cluster.url('n1', path), { ...request, redirect: 'manual' })
  }
  const login = await post('/admin/login', { token: cluster.adminToken(), name: 'Ada' })
  const cookie = login.headers.getSetCookie().map((one) => one.split(';')[0])
  const fields = { title: 'Tea', handle: 'tea', day: '2001-02-03', teaser: 'At five' }
  expect((await post('/admin/ext/blog/posts/new', fields, cookie.join('; '))).status).toBe(303)
  await until('n3 has the post', async () => (await read('n3', '/blog/feed.xml')).includes('At five'))

  expect(await read('n2', '/careless')).toBe('"ok"')
  await until('all three errors are counted', async () =>
    /^souk_extension_failures_total\S* 3$/m.test(await read('n2', '/metrics')),
  )
  const isReported = (text: string) => async () => (await read('n1', '/api/cluster')).includes(text)
  await until('n1 knows', isReported('The extension careless fails in its background work, on n2.'))

  writeFileSync(other, `${careless}\n// version 2`)
  await cluster.crash('n3')
  await cluster.command('start', 'n3')
  await until('the hashes differ', isReported('n3 differs from n1 and n2 in --extension.'))
  expect(await read('n3', '/blog/tea')).toContain('<h1>Tea</h1>')
})

const files = `import { openAsBlob } from 'node:fs'
export default { apiVersion: 1, name: 'files', role: 'catalog', setup(souk) {
  souk.route('POST', '/files', async (shop) => {
    const body = { title: 'Book', variants: [{ price: { amount: 900, currency: 'USD' } }] }
    await shop.api('PUT', '/api/admin/products/book', { body })
    const href = '/files?token=' + shop.sign('file', 'book.bin', 600_000)
    const mail = { key: 'a', to: 'ada@example.org', subject: 'Your book', text: 'Enjoy.' }
    return { json: (await shop.mail({ ...mail, links: [{ label: 'Get it', href }] })) && href }
  })
  souk.route('GET', '/files', async (shop, { query }) => {
    const filename = shop.verify('file', query.token)
    return filename && { download: await openAsBlob(new URL(filename, import.meta.url)), filename }
  })
} }`

test('with the example extensions loaded, an email that an extension queued is sent and its download link works after the queuing node crashes', async () => {
  const smtp = await new TestSmtpServer().listen()
  onTestFinished(() => smtp.close())
  const { cluster, close } = await prepareCluster({ env: { SOUK_SMTP_URL: smtp.url } })
  onTestFinished(({ task }) => close(task.result?.state === 'fail'))
  const own = write('files.js', files)
  const book = Buffer.alloc(30_000_000, 'ff00c3', 'hex')
  writeFileSync(join(own, '../book.bin'), book)
  const examples = ['gift', 'live-rates', 'reviews', 'back-in-stock', 'vies'].map((name) =>
    join(root, `examples/extensions/${name}.ts`),
  )
  await cluster.command(
    'up',
    '3',
    '--no-sample',
    ...[own, ...examples].flatMap((file) => ['--extension', file]),
  )
  const request = async () => await (await fetch(cluster.url('n1', '/files'), { method: 'POST' })).json()
  await expect.poll(request, { interval: 1_000 }).toContain('/files?token=')
  const href = (await request()) as string
  await cluster.crash('n1')
  const headers = { ...cluster.adminHeaders(), 'content-type': 'application/json', 'if-match': '*' }
  const body = JSON.stringify({ senderAddress: 'shop@example.org', merchantAddress: null })
  const url = cluster.url('n2', '/api/admin/mail/settings')
  await until('the shop has a sender', async () => (await fetch(url, { method: 'PUT', headers, body })).ok)
  await expect
    .poll(() => smtp.mails.filter(({ source }) => source.includes('Subject: Your book')))
    .toHaveLength(1)
  expect(book.equals(await (await fetch(cluster.url('n3', href))).bytes())).toBe(true)
  expect(await (await fetch(cluster.url('n3', '/products/book'))).text()).toContain('Write a review')
})

test('a node does not start if an extension causes an unhandled rejection while it loads', async () => {
  const file = write('a.js', `setInterval(() => {}, 1000); Promise.reject(new Error('no key')); ${careless}`)
  const flags = '--data none --http 127.0.0.1:1 --p2p 127.0.0.1:2 --secret-file none --admin-token-file none'
  const { code, stderr } = await souk('start', ...flags.split(' '), '--extension', file)
  expect({ code, stderr }).toEqual({
    code: 2,
    stderr: expect.stringContaining(`--extension ${file}: no key`),
  })
})

test('the process is killed with an explanation if an extension blocks the event loop while it loads', async () => {
  const file = write('a.js', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)')
  const script = `const { loadExtensions } = await import('./server/runtime/extension-loader.ts')
    await loadExtensions([${JSON.stringify(file)}], (load) => load(), 100)`
  await expect(
    runProgram(process.execPath, ['--input-type=module', '-e', script], { cwd: root }),
  ).rejects.toThrow(`killed by SIGKILL\nsouk: --extension ${file}: it has not finished loading after 0.1 s`)
})
