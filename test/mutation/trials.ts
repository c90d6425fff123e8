/** Decides which tests each mutant faces, and in which order. */

import { ascending } from '#util/comparators.ts'
import { runJobs, type TestResult } from './jobs.ts'
import type { Mutant } from './mutants.ts'
import type { Job } from './worker.ts'

/** What became of a mutant. `detail` names the test that has failed, or says how many tests have passed. */
export type Verdict = {
  readonly mutant: Mutant
  readonly status: 'killed' | 'timed out' | 'survived'
  readonly detail: string
}

/** A mutant and the tests that cover it, the most promising first. */
export type Trial = { readonly mutant: Mutant; readonly tests: readonly TestResult[] }

/** The estimated cost of importing a test file and running its hooks. */
const fileCostMs = 150

/** Returns the first tests whose estimated time fits into `budgetMs`, and at least one test. */
function takeWithin(tests: readonly TestResult[], budgetMs: number): TestResult[] {
  const paths = new Set<string>()
  let totalMs = 0
  return tests.filter(({ path, durationMs }, index) => {
    totalMs += durationMs
    return totalMs + paths.add(path).size * fileCostMs <= budgetMs || index === 0
  })
}

function toJob(mutant: string | null, tests: readonly TestResult[]): Job {
  const files = [...Map.groupBy(tests, ({ path }) => path)]
  return {
    mutant,
    tests: Object.fromEntries(files.map(([path, group]) => [path, group.map(({ name }) => name)])),
  }
}

function toFailure(mutant: Mutant, error: string, tests: readonly TestResult[]): Verdict {
  const status = /timed out in \d+ms|Hit count limit/.test(error) ? 'timed out' : 'killed'
  return { mutant, status, detail: tests.find((test) => test.error !== null)?.name ?? error }
}

function toSurvivor({ mutant, tests }: Trial, passedCount: number): Verdict {
  return { mutant, status: 'survived', detail: `passed ${passedCount} of ${tests.length} covering tests` }
}

/** Orders tests so that those in the mutant's `ownFolders` come first, and the fastest first among equals. */
export function rankTests(tests: readonly TestResult[], ownFolders: readonly string[]): TestResult[] {
  const isOwn = ({ path }: TestResult): boolean => ownFolders.some((folder) => path.startsWith(folder))
  return tests.toSorted(ascending((test) => (test.durationMs + 10) * (isOwn(test) ? 1 : 10)))
}

/**
 * Tries mutants in rounds, each of which gives a mutant four times as much time as the round before. A
 * mutant survives when it has passed all its tests, or tests that take `budgetMs`.
 */
export async function* tryInRounds(
  copy: string,
  trials: readonly Trial[],
  budgetMs: number,
): AsyncGenerator<Verdict> {
  let open = trials.map((trial) => ({ ...trial, left: takeWithin(trial.tests, budgetMs), passedCount: 0 }))
  for (let roundMs = 400; ; roundMs *= 4) {
    for (const trial of open) if (trial.left.length === 0) yield toSurvivor(trial, trial.passedCount)
    open = open.filter(({ left }) => left.length > 0)
    if (open.length === 0) return
    const batches = open.map(({ left }) => takeWithin(left, roundMs))
    const jobs = open.map(({ mutant }, index) => toJob(mutant.id, batches[index]!))
    const results = await runJobs(copy, jobs)
    if (results.includes(null)) throw new Error('a mutant has crashed the worker of Vitest')
    // Repeat each failed job without its mutant. A test that needs an earlier, skipped test fails then too,
    // and must not count as a kill.
    const failed = [...results.keys()].filter((index) => results[index]!.error !== null)
    const controlJobs = failed.map((index) => {
      const failures = results[index]!.tests.filter(({ error }) => error !== null)
      return toJob(null, failures.length > 0 ? failures : batches[index]!)
    })
    const controls = await runJobs(copy, controlJobs)
    const next: typeof open = []
    for (const [index, trial] of open.entries()) {
      const { error, tests } = results[index]!
      if (error !== null && controls[failed.indexOf(index)]?.error === null) {
        yield toFailure(trial.mutant, error, tests)
        continue
      }
      const tried = error === null || tests.length === 0 ? batches[index]! : tests
      const left = trial.left.filter(({ name }) => !tried.some((test) => test.name === name))
      const passedCount = trial.passedCount + tests.filter((test) => test.error === null).length
      next.push({ ...trial, left, passedCount })
    }
    open = next
  }
}

/**
 * Tries a mutant whose code runs while modules load, such as a schema or a constant. That mutant needs a
 * process of its own. Whole test files run, so no test can fail because an earlier test was skipped.
 */
export async function tryLoaded(copy: string, trial: Trial, budgetMs: number): Promise<Verdict> {
  const { mutant } = trial
  const paths = new Set(takeWithin(trial.tests, budgetMs).map(({ path }) => path))
  const jobs = [...paths].map((path) => ({ mutant: mutant.id, tests: { [path]: null } }))
  const results = (await runJobs(copy, jobs, mutant.id)).filter((result) => result !== null)
  for (const { error, tests } of results) if (error !== null) return toFailure(mutant, error, tests)
  return toSurvivor(trial, results.flatMap(({ tests }) => tests).length)
}
