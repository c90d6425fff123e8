// @module-tag gate

/**
 * Tests how a node handles signals, a closed terminal, unwritable log output, and a data directory that was
 * copied inconsistently.
 */

import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  constants,
  cpSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'

type StandaloneNode = {
  /** The shell command that starts the node. */
  readonly command: string
  readonly log: string
  readonly dataDirectory: string
  /** The paths of the cluster secret, the administrator token and the log level. */
  readonly files: { readonly secret: string; readonly token: string; readonly level: string }
  /** Returns the status of a GET request, or null if the node does not respond. */
  readonly getStatus: (path: string, token?: string) => Promise<number | null>
  readonly isReady: () => Promise<boolean>
  readonly run: (program: string, args: readonly string[], stdio: StdioOptions) => ChildProcess
}

/** Prepares a single node that is killed at the end of the test. */
async function createStandaloneNode(stopDelay = '0s'): Promise<StandaloneNode> {
  const base = await claimBasePort()
  const directory = mkdtempSync(join(tmpdir(), 'souk-signals-'))
  const [secret, token, level, log] = ['secret', 'token', 'level', 'log'].map((name) =>
    join(directory, name),
  ) as [string, string, string, string]
  writeFileSync(secret, `k1:${Buffer.alloc(32, 7).toString('base64')}\n`, { mode: 0o600 })
  writeFileSync(token, 'an-administrator-token', { mode: 0o600 })
  writeFileSync(level, 'info')
  const http = `127.0.0.1:${base.port + 1}`
  const adminHttp = `127.0.0.1:${base.port + 2}`
  const addresses = `--http ${http} --admin-http ${adminHttp} --p2p 127.0.0.1:${base.port + 1001}`
  const secrets = `--secret-file ${secret} --admin-token-file ${token}`
  const files = `--data ${directory}/a ${secrets} --log-level-file ${level}`
  const flags = `--name a --expect 1 --stop-delay ${stopDelay} ${addresses} ${files}`
  const children: ChildProcess[] = []
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
    await base.release()
  })
  const request = async (path: string, token = ''): Promise<number | null> => {
    const headers = token === '' ? {} : { authorization: `Bearer ${token}` }
    const address = path.startsWith('/api/admin/') ? adminHttp : http
    const response = await fetch(`http://${address}${path}`, { headers }).catch(() => null)
    await response?.body?.cancel()
    return response?.status ?? null
  }
  return {
    command: `exec "${soukCommand}" start ${flags}`,
    log,
    dataDirectory: join(directory, 'a'),
    files: { secret, token, level },
    getStatus: request,
    isReady: async () => (await request('/readyz')) === 200,
    run: (program, args, stdio) => {
      const child = spawn(program, args, { stdio })
      children.push(child)
      return child
    },
  }
}

test('SIGHUP reloads the cluster secret, the admin token and the log level, and changes nothing if one of their files is invalid', async () => {
  const node = await createStandaloneNode()
  const { secret, token, level } = node.files
  const log = openSync(node.log, 'w')
  const child = node.run('sh', ['-c', node.command], ['ignore', log, log])
  await until('it is ready', node.isReady)
  const linesWith = (text: string): number => readFileSync(node.log, 'utf8').split(text).length - 1
  const hangUp = async (): Promise<void> => {
    const before = linesWith('SIGHUP')
    child.kill('SIGHUP')
    await until('the signal is logged', () => linesWith('SIGHUP') > before)
  }
  const statusFor = async (given: string): Promise<number | null> =>
    await node.getStatus('/api/admin/log-level', given)
  writeFileSync(token, 'another-administrator-token')
  writeFileSync(level, 'debug')
  await hangUp()
  expect([await statusFor('an-administrator-token'), await statusFor('another-administrator-token')]).toEqual(
    [401, 200],
  )
  expect(linesWith('served a request')).toBeGreaterThan(0)
  writeFileSync(token, 'a-third-administrator-token')
  writeFileSync(secret, 'no secret')
  await hangUp()
  expect(linesWith('line 1: expected KEYID:BASE64KEY')).toBe(1)
  expect(await statusFor('another-administrator-token')).toBe(200)
  expect(await node.isReady()).toBe(true)
  // Metrics are served only on the admin port.
  expect(await node.getStatus('/metrics')).toBe(404)
  child.kill('SIGTERM')
  expect((await once(child, 'exit')) as unknown[]).toEqual([0, null])
})

test('after SIGTERM, a node keeps serving until the stop delay ends or a second signal arrives', async () => {
  const node = await createStandaloneNode('1h')
  const log = openSync(node.log, 'w')
  const child = node.run('sh', ['-c', node.command], ['ignore', log, log])
  await until('it is ready', node.isReady)
  child.kill('SIGTERM')
  await until('it says that it stops', async () => (await node.getStatus('/readyz')) === 503)
  expect(await node.getStatus('/api/products')).toBe(200)
  expect(await node.getStatus('/healthz')).toBe(200)
  child.kill('SIGTERM')
  expect((await once(child, 'exit')) as unknown[]).toEqual([0, null])
  expect(readFileSync(node.log, 'utf8')).toContain('"stopped"')
})

test(
  'a node stops cleanly when its terminal is closed',
  needs(linux, program('script', 'bsdutils')),
  async () => {
    const node = await createStandaloneNode()
    // Killing `script` closes the pseudo-terminal that it created.
    const terminal = node.run('script', ['-qc', `${node.command} > ${node.log}`, '/dev/null'], 'ignore')
    await until('it is ready', node.isReady)
    terminal.kill('SIGKILL')
    await until('it has ended', async () => !(await node.isReady()))
    await until('the last line is there', () => readFileSync(node.log, 'utf8').includes('"stopped"'))
    expect(readFileSync(node.log, 'utf8')).toContain('"signal":"SIGHUP"')
  },
)

test('a node keeps running when its log output is on a full disk', needs(linux), async () => {
  const node = await createStandaloneNode()
  const child = node.run('sh', ['-c', node.command], ['ignore', openSync('/dev/full', 'w'), 'ignore'])
  await until('it is ready', node.isReady)
  child.kill('SIGTERM')
  expect((await once(child, 'exit')) as unknown[]).toEqual([0, null])
})

test(
  'a node can serve requests and stop even if its log output goes to a full pipe that nobody reads',
  needs(linux),
  async () => {
    const node = await createStandaloneNode()
    writeFileSync(node.files.level, 'debug')
    // The test holds the pipe open and never reads. The pipe is full before the node writes its first line.
    const pipe = `${node.log}.fifo`
    expect((await runProgram('mkfifo', [pipe])).code).toBe(0)
    const held = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK)
    onTestFinished(() => closeSync(held))
    writeSync(held, Buffer.alloc(4 * 1024 * 1024))
    const child = node.run('sh', ['-c', `${node.command} > ${pipe} 2>&1`], 'ignore')
    await until('it is ready', node.isReady)
    expect(await node.getStatus('/api/products')).toBe(200)
    child.kill('SIGTERM')
    expect((await once(child, 'exit')) as unknown[]).toEqual([0, null])
  },
)

test('a node refuses a data directory with stale WAL files, left by copying it once while the node ran and again after it stopped', async () => {
  const node = await createStandaloneNode()
  const copy = `${node.dataDirectory}-copy`
  const child = node.run('sh', ['-c', node.command], 'ignore')
  await until('it is ready', node.isReady)
  cpSync(node.dataDirectory, copy, { recursive: true })
  child.kill('SIGTERM')
  await once(child, 'exit')
  cpSync(node.dataDirectory, copy, { recursive: true })

  const command = node.command.replace(node.dataDirectory, copy)
  const signal = AbortSignal.timeout(60_000)
  const { code, stdout, stderr } = await runProgram('sh', ['-c', command], { signal })
  expect(stdout + stderr).toContain('delete log.db-wal, shop.db-wal, local.db-wal.')
  expect(code).toBe(1)

  for (const name of ['log', 'shop', 'local']) rmSync(join(copy, `${name}.db-wal`))
  node.run('sh', ['-c', command], 'ignore')
  await until('the copy is ready', node.isReady)
})
