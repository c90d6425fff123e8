import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { SoukError, StorageError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'
import type { TestRequest } from './test-thread.ts'

function createThread(): Thread<TestRequest, number> {
  const url = new URL('./test-thread.ts', import.meta.url)
  const thread = new Thread<TestRequest, number>(url, { idleMs: Infinity })
  onTestFinished(() => thread.terminate())
  return thread
}

test('errors from a worker thread keep their class and fields, and a closed thread finishes its pending calls before it ends', async () => {
  const thread = createThread()
  const [id, expected, storage, bug] = await Promise.all(
    (['id', 'expected', 'storage', 'bug'] as const).map((request) =>
      thread.call(request).catch((error: unknown) => error),
    ),
  )
  expect(expected).toStrictEqual(new SoukError('too-large', 'large', { max: 1 }, { retryAfterSeconds: 3 }))
  expect(storage).toStrictEqual(new StorageError('shop.db', 'unreadable'))
  expect(String(bug)).toContain('TypeError: a bug')
  const last = thread.call('id')
  thread.close()
  expect(await last).toBe(id)
  expect(thread.isRunning).toBe(false)
})

test('a call fails if its worker thread exits or the call is aborted, and the next call starts a new thread', async () => {
  const thread = createThread()
  await expect(thread.call('exit')).rejects.toMatchObject({ code: 'internal' })
  const id = await thread.call('id')
  await expect(thread.call('silence', AbortSignal.abort(new Error('late')))).rejects.toThrow('late')
  expect(await thread.call('id')).toBeGreaterThan(id)
})

test('exitProcess exits with the given code even while a worker thread is busy in native code', async () => {
  // The thread says that it has begun, and then blocks on the standard input, which stays open.
  const work = `import { spawnSync } from 'node:child_process'
    spawnSync('sh', ['-c', 'echo; read line'], { stdio: 'inherit' })`
  const url = import.meta.resolve('#util/thread.ts')
  const program = `import { Thread, exitProcess } from '${url}'
    process.on('SIGTERM', () => exitProcess(3))
    new Thread(new URL("data:text/javascript,${encodeURIComponent(work)}")).call(null)`
  const child = spawn(process.execPath, ['--eval', program])
  onTestFinished(() => void child.stdin.end())
  await once(child.stdout, 'data')
  child.kill()
  expect(await once(child, 'exit')).toEqual([3, null])
})
