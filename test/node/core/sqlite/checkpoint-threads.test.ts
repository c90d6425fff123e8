/**
 * WAL checkpoints go on when their thread can't start, or throws. All databases share it, so each test has
 * its own process.
 */

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const folder = new URL('../../../../node/core/sqlite/', import.meta.url).href

/** The bodies of functions that replace the constructor of the checkpoint thread. */
const faults = {
  "can't start": `throw new Error('no thread')`,
  throws: `
    const worker = new Worker('throw new Error("no thread")', { eval: true })
    worker.unref = () => {}
    exited = new Promise((resolve) => worker.on('exit', resolve))
    return worker`,
}

/**
 * Runs `steps` on a database whose checkpoint thread has the fault. Returns what they add to `seen`, and the
 * reported errors.
 */
function runWithFault(fault: keyof typeof faults, steps: string): unknown {
  const script = `
    import { syncBuiltinESMExports } from 'node:module'
    import threads from 'node:worker_threads'
    import { checkpointThreadFailed } from '${folder}checkpoints.ts'
    import { Connection } from '${folder}connection.ts'
    import { openFile } from '${folder}open.ts'
    const { Worker } = threads
    let exited
    threads.Worker = function (script, options) {
      if (!String(script).endsWith('checkpoint-thread.ts')) return new Worker(script, options)
      ${faults[fault]}
    }
    syncBuiltinESMExports()
    const seen = []
    checkpointThreadFailed.on((error) => seen.push(error.message))
    const migrations = { test: ['CREATE TABLE pages (bytes BLOB)'] }
    const schema = { title: 'test.db', applicationId: 1, migrations }
    const connection = new Connection(process.argv[1], openFile(process.argv[1], schema, true))
    function writeUntilDue() {
      for (let count = 0; count < 16; count += 1)
        connection.run('INSERT INTO pages VALUES (zeroblob(400000))')
    }
    ${steps}
    connection.close()
    await exited
    console.log(JSON.stringify(seen))`
  const args = ['--input-type=module', '-e', script, join(temporaryDirectory(), 'test.db')]
  // The timeout is shorter than the wait for a stuck thread.
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 25_000 }))
}

test.each(["can't start", 'throws'] as const)(
  'if the checkpoint thread %s, the failure is reported, the checkpoint runs on the event loop, and the next one tries a thread again',
  (fault) => {
    const steps = `
      for (let round = 0; round < 2; round += 1) {
        writeUntilDue()
        await exited
        writeUntilDue()
        const { log, checkpointed } = connection.one('PRAGMA wal_checkpoint(NOOP)')
        seen.push(log - checkpointed < 1000 ? 'copied' : 'not copied')
      }`
    expect(runWithFault(fault, steps)).toEqual(['no thread', 'copied', 'no thread', 'copied'])
  },
)

test('closing a database does not wait for a checkpoint that the thread has not started', () => {
  expect(runWithFault('throws', 'writeUntilDue()')).toEqual(['no thread'])
})

test('lowerThreadPriority leaves a priority that is already lower unchanged, because raising it needs privileges', () => {
  const script = `
    import { getPriority } from 'node:os'
    import { lowerThreadPriority } from '${new URL('../../../util/thread.ts', folder).href}'
    lowerThreadPriority()
    process.stdout.write(String(getPriority()))`
  const node = [process.execPath, '--input-type=module', '-e', script]
  expect(execFileSync('nice', ['-n', '19', ...node], { encoding: 'utf8' })).toBe('19')
})
