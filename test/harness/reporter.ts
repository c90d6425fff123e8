/**
 * The output of a test run: failures in full, one line per project, how to replay a failure, what was
 * skipped, and the slowest files.
 */

import {
  DefaultReporter,
  type SerializedError,
  type TestModule,
  type TestRunEndReason,
  type TestSpecification,
} from 'vitest/node'
import { formatMissing } from './requirements.ts'
import { hasFullCases, seed } from './settings.ts'
import { shardCount, type Selection } from './tiers.ts'

const slowestFilesCount = 5
const messageLengthMax = 500
/** The variables that repeat this run. */
const settings = `SOUK_TEST_SEED=${seed}${hasFullCases ? ' SOUK_TEST_CASES=full' : ''}`

type ProjectProgress = { files: number; filesLeft: number; startMs: number | null }

/** Vitest's default reporter, without its line for each file that passes. */
export class Reporter extends DefaultReporter {
  readonly #projects = new Map<string, ProjectProgress>()
  readonly #selection: Selection

  constructor(selection: Selection) {
    super()
    this.#selection = selection
  }

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications)
    this.log(` ${settings}`)
    this.#reportShard()
    for (const [name, { length }] of Map.groupBy(specifications, ({ project }) => project.name))
      this.#projects.set(name, { files: length, filesLeft: length, startMs: null })
  }

  override onTestModuleQueued(module: TestModule): void {
    super.onTestModuleQueued(module)
    const progress = this.#projects.get(module.project.name)
    if (progress !== undefined) progress.startMs ??= performance.now()
  }

  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module)
    const progress = this.#projects.get(module.project.name)
    if (progress === undefined || --progress.filesLeft > 0) return
    const seconds = Math.round((performance.now() - (progress.startMs ?? 0)) / 1_000)
    this.log(` ${module.project.name}: ${count(progress.files, 'file')} in ${seconds} s`)
  }

  protected override printTestModule(module: TestModule): void {
    if (module.state() !== 'failed') return
    this.log(` FAIL ${module.relativeModuleId}`)
    // The details follow at the end of the run, which can be many minutes later.
    for (const test of module.children.allTests('failed')) {
      const message = test.result().errors?.[0]?.message.slice(0, messageLengthMax) ?? ''
      this.log(`   ${test.fullName}: ${message}`)
    }
  }

  override onTestRunEnd(
    modules: readonly TestModule[],
    errors: readonly SerializedError[],
    reason: TestRunEndReason,
  ): void {
    super.onTestRunEnd(modules, errors, reason)
    const failed = modules.filter((module) => module.state() === 'failed')
    if (failed.length > 0) {
      const files = failed.map(({ relativeModuleId }) => relativeModuleId).join(' ')
      this.log(`Replay: ${settings} npm run vitest -- ${files}`)
    }
    const skipped = modules
      .flatMap(({ children }) => [...children.allTests()])
      .map((test) => test.meta().missing ?? [])
      .filter((missing) => missing.length > 0)
    if (skipped.length > 0)
      this.log(`Skipped all or part of ${count(skipped.length, 'test')}. ${formatMissing(skipped.flat())}`)
    if (modules.length > 1) this.log(formatSlowest(modules))
    this.#reportShard()
  }

  #reportShard(): void {
    const { shard } = this.#selection
    if (shard === null) return
    this.log(` Shard ${shard} of ${shardCount} of the extended tier is selected. To run that shard again:`)
    this.log(`   ${settings} SOUK_TEST_SHARD=${shard} npm run test:extended`)
  }
}

/**
 * Lists the files that took longest, with their tests and hooks. Imports are left out, because files share
 * them.
 */
function formatSlowest(modules: readonly TestModule[]): string {
  const lines = modules
    .map((module) => ({ file: module.relativeModuleId, durationMs: module.diagnostic().duration }))
    .toSorted((one, other) => other.durationMs - one.durationMs)
    .slice(0, slowestFilesCount)
    .map(({ file, durationMs }) => `${(durationMs / 1_000).toFixed(1).padStart(7)} s  ${file}`)
  return ['Slowest files:', ...lines].join('\n')
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`
}
