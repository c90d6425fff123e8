/** The log of a real process whose reader stops reading. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'

const system = new URL('../../../server/runtime/system.ts', import.meta.url)
/** With 1 kB for each line, this is more than the log's buffer and the kernel's buffers hold together. */
const floodLines = 4_000

type Line = { readonly msg: string; readonly count?: number }

/**
 * Starts a process that logs `count` lines, and then runs the code `next`. `wrap` gets the shell command of
 * that process. Nothing reads the output until `read` is called.
 */
function startLogging(count: number, next: string, wrap = (command: string) => command) {
  const directory = temporaryDirectory()
  const file = join(directory, 'main.mjs')
  const logged = join(directory, 'logged')
  writeFileSync(
    file,
    `import { writeFileSync } from 'node:fs'
    import { systemLogger } from '${system.href}'
    const logger = systemLogger({ level: 'info', base: {} })
    for (let n = 0; n < ${count}; n += 1) logger.info({ text: 'x'.repeat(1000) }, 'line')
    writeFileSync('${logged}', '')
    ${next}`,
  )
  const child = spawn('sh', ['-c', wrap(`exec ${process.execPath} ${file}`)], { detached: true })
  onTestFinished(() => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL')
  })
  let output = ''
  return {
    child,
    hasLogged: () => existsSync(logged),
    read: () => child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString())),
    lines: () => parseLines(output),
  }
}

function parseLines(output: string): Line[] {
  return output
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line)
}

const keepRunning = 'setInterval(() => {}, 1000)'

describe.each([
  // Node.js connects a child with a stream socket, as journald does.
  ['a socket', (command: string) => command, needs()],
  ['a pipe', (command: string) => `${command} | cat`, needs()],
  [
    'a terminal',
    (command: string) => `script -qc '${command}' /dev/null`,
    needs(linux, program('script', 'bsdutils')),
  ],
])('if stdout is %s that nobody reads', (_, wrap, requirements) => {
  test(
    'the process keeps running, and later reports how many log lines it dropped',
    requirements,
    async () => {
      const { hasLogged, read, lines } = startLogging(floodLines, keepRunning, wrap)
      await expect.poll(hasLogged).toBe(true)
      read()
      await expect.poll(() => lines().at(-1)?.msg).toContain('log lines were dropped')
      const writtenCount = lines().length - 1
      expect(lines().at(-1)?.count).toBe(floodLines - writtenCount)
    },
  )
})

test('the process exits even if nobody ever reads its log output', async () => {
  const { child } = startLogging(floodLines, 'process.exit(3)')
  await expect.poll(() => child.exitCode).toBe(3)
})

test('a slow reader of the log output still gets the last line before the process exits', async () => {
  const { child, hasLogged, read, lines } = startLogging(400, "logger.error({}, 'last'); process.exit(1)")
  const closed = once(child, 'close')
  await expect.poll(hasLogged).toBe(true)
  read()
  await closed
  expect(lines()).toHaveLength(401)
  expect(lines().at(-1)?.msg).toBe('last')
})

test('the process keeps running after the reader of its log output has gone away', async () => {
  const next = "process.stdin.on('data', () => { logger.warn({}, 'unread'); process.exit(3) })"
  const { child, hasLogged } = startLogging(floodLines, next)
  await expect.poll(hasLogged).toBe(true)
  child.stdout.destroy()
  child.stdin.write('\n')
  await expect.poll(() => child.exitCode).toBe(3)
})

test('if stdout is a file, it has every log line even when the process is killed', async () => {
  const log = join(temporaryDirectory(), 'log')
  const { child } = startLogging(
    floodLines,
    "process.kill(process.pid, 'SIGKILL')",
    (command) => `${command} > ${log}`,
  )
  await once(child, 'exit')
  expect(parseLines(readFileSync(log, 'utf8'))).toHaveLength(floodLines)
})
