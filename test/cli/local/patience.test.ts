/** The launcher waits for a node that works, and gives up on one that is idle. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { getNode, newRecord, type LocalNode } from '#cli/local/directory.ts'
import { waitForNodes } from '#cli/local/patience.ts'
import { isIdle, pauseNode } from '#cli/local/process.ts'
import { waitReady } from '#cli/local/start.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'

const sleeping = 'setInterval(() => {}, 3_600_000)'
const looping = 'for (;;);'

/** Starts a process that the launcher takes for the node n1. `program` finds its HTTP port in `port`. */
async function startNode(program: string): Promise<LocalNode> {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'souk-patience-')))
  const base = await claimBasePort()
  const record = newRecord({ basePort: base.port, eligible: null, currency: null, sample: false })
  const node = getNode(directory, record, 1)
  const code = `const port = ${node.httpPort}; fs.writeSync(1, 'started'); ${program}`
  const child = spawn(process.execPath, ['-e', code, '--', '--name', node.name, '--data', node.directory])
  onTestFinished(async () => {
    child.kill('SIGKILL')
    rmSync(directory, { recursive: true })
    await base.release()
  })
  await once(child.stdout, 'data')
  writeFileSync(node.pidFile, `${child.pid}\n`)
  return node
}

test('a node that works for much longer than it may be idle is awaited until it is ready', async () => {
  const node = await startNode(`
    for (const endMs = Date.now() + 2_000; Date.now() < endMs; );
    http.createServer((_request, response) => response.end()).listen(port, '127.0.0.1')
    setImmediate(function work() { setImmediate(work) })`)
  await expect(waitReady(500, node)).resolves.toBeUndefined()
})

test('a node that is idle without being ready is given up, with its reason', async () => {
  const node = await startNode(`
    const respond = (_request, response) => response.writeHead(503).end('{"detail":"not ready: no disk"}')
    http.createServer(respond).listen(port, '127.0.0.1')`)
  await expect.poll(async () => (await fetch(node.url)).status).toBe(503)
  await expect(waitReady(200, node)).rejects.toThrow(
    /n1 is not ready after \d+ s[^]*n1 is not ready: no disk/,
  )
})

test('a node counts as idle while it sleeps, but not while it is kept from running', async () => {
  const node = await startNode(sleeping)
  await expect.poll(() => isIdle(node)).toBe(true)
  await pauseNode(node)
  expect(isIdle(node)).toBe(false)
})

test('a wait for a node that is caught in a loop says what it waits for, and ends after ten minutes', async () => {
  const node = await startNode(looping)
  let nowMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  const printed = vi.spyOn(console, 'error').mockReturnValue()
  onTestFinished(() => [clock, printed].forEach((spy) => spy.mockRestore()))
  const passMinute = (): boolean => {
    nowMs += 60_000
    return false
  }
  const result = await waitForNodes([node], { idleMs: 30_000 }, passMinute, () => 'n1 to stop')
  expect(result).toEqual({ isDone: false, waitedSeconds: 600 })
  expect(printed).toHaveBeenCalledWith(expect.stringContaining('waiting for n1 to stop'))
})
