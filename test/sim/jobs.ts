import { fork, type ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { runSeed, type SeedReport } from './run-seed.ts'

const program = fileURLToPath(new URL('job.ts', import.meta.url))

/**
 * Runs one seed in a worker. Rejects if the worker exits first, so that a crash of the runtime fails the run.
 */
function runInWorker(child: ChildProcess, seed: number): Promise<SeedReport> {
  return new Promise((resolve, reject) => {
    const ended = (code: number | null, signal: string | null): void =>
      reject(new Error(`the process that ran seed ${seed} ended with ${signal ?? code}`))
    child.once('exit', ended)
    child.once('message', (report) => {
      child.off('exit', ended)
      resolve(report as SeedReport)
    })
    child.send(seed)
  })
}

/**
 * Runs `count` seeds in `jobs` worker processes, or in this process if `jobs` is 1. Yields reports in seed
 * order.
 */
export async function* runSeeds(from: number, count: number, jobs: number): AsyncGenerator<SeedReport> {
  const seeds = Array.from({ length: count }, (_, index) => from + index)
  if (jobs === 1) {
    for (const seed of seeds) yield await runSeed(seed, false)
    return
  }
  const children = Array.from({ length: Math.min(jobs, count) }, () => fork(program))
  const idle = [...children]
  const waiting: ((child: ChildProcess) => void)[] = []
  const free = (): Promise<ChildProcess> =>
    new Promise((resolve) => {
      const child = idle.pop()
      if (child === undefined) waiting.push(resolve)
      else resolve(child)
    })
  const reports = seeds.map(async (seed) => {
    const child = await free()
    const report = await runInWorker(child, seed)
    const next = waiting.shift()
    if (next === undefined) idle.push(child)
    else next(child)
    return report
  })
  // The reports are awaited in order below. This prevents an unhandled rejection in the meantime.
  for (const report of reports) report.catch(() => undefined)
  try {
    for (const report of reports) yield await report
  } finally {
    for (const child of children) child.kill()
  }
}
