/** Extensions in real nodes, which the launcher starts from the bundle. */

import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { prepareCluster, until } from '../fixtures/real-cluster.ts'
import { souk } from '../fixtures/souk.ts'
import { temporaryDirectory } from '../fixtures/stores.ts'
import { runProgram } from '../harness/run-program.ts'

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

test('three nodes serve the blog, survive a careless extension, and report a file that differs', async () => {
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
  await cluster.command('kill', 'n3')
  await cluster.command('start', 'n3')
  await until('the hashes differ', isReported('n3 differs from n1 and n2 in --extension.'))
  expect(await read('n3', '/blog/tea')).toContain('<h1>Tea</h1>')
})

test('an extension that leaves an error while it loads stops the start', async () => {
  const file = write('a.js', `setInterval(() => {}, 1000); Promise.reject(new Error('no key')); ${careless}`)
  const flags = '--data none --http 127.0.0.1:1 --p2p 127.0.0.1:2 --secret-file none --admin-token-file none'
  const { code, stderr } = await souk('start', ...flags.split(' '), '--extension', file)
  expect({ code, stderr }).toEqual({
    code: 2,
    stderr: expect.stringContaining(`--extension ${file}: no key`),
  })
})

test('so does one that never yields', async () => {
  const file = write('a.js', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)')
  const script = `const { loadExtensions } = await import('./node/process/runtime/extension-loader.ts')
    await loadExtensions([${JSON.stringify(file)}], (load) => load(), 100)`
  await expect(
    runProgram(process.execPath, ['--input-type=module', '-e', script], { cwd: root }),
  ).rejects.toThrow(`killed by SIGKILL\nsouk: --extension ${file}: it has not finished loading after 0.1 s`)
})
