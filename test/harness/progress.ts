/** Lets `npm run test:all` resume: remembers the test files that have passed, so that a run can skip them. */

import { createHash } from 'node:crypto'
import { existsSync, lstatSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Reporter, TestModule, TestSpecification, Vitest } from 'vitest/node'
import { repositoryFiles } from '#test/repository/sources.ts'

/** The content of the progress file. `key` identifies the tree and the settings of the runs. */
type Saved = { readonly key: string; readonly passed: readonly string[] }

/** Returns a hash of the files' names, permissions and contents, the Node.js version, and the settings. */
function computeKey(root: string, files: readonly string[]): string {
  // Hash all variables of Souk, because others than the seed change tests too, such as `SOUK_KILLS`.
  const settings = Object.entries(process.env)
    .filter(([name]) => name.startsWith('SOUK_'))
    .map(([name, value]) => `${name}=${value}`)
  const hash = createHash('sha256').update(JSON.stringify([process.version, settings.toSorted()]))
  for (const file of files) {
    const status = lstatSync(join(root, file))
    hash.update(`${file}\0${status.mode}\0${status.size}\0`)
    if (status.isFile()) hash.update(readFileSync(join(root, file)))
  }
  return hash.digest('hex')
}

/** Returns whether every test of a file ran in full and passed. */
function hasPassedInFull(module: TestModule): boolean {
  const tests = [...module.children.allTests()]
  return (
    module.state() === 'passed' &&
    tests.every((test) => test.result().state === 'passed' && (test.meta().missing ?? []).length === 0)
  )
}

/** A reporter that saves each file that passes, and says how many files the run skips. */
export class Progress implements Reporter {
  /** The files that this run must exclude, because they passed in an earlier run. Paths are from the root. */
  readonly skipped: readonly string[]
  readonly #root: string
  readonly #path: string
  readonly #files: readonly string[]
  readonly #modificationTimes: string
  readonly #key: string
  readonly #passed: Set<string>
  #vitest!: Vitest

  /**
   * @param root The root of a Git working tree that ignores `test/results/`.
   * @param filters The file filters on Vitest's command line.
   */
  constructor(root: string, filters: readonly string[]) {
    this.#root = root
    this.#path = join(root, 'test/results/passed.json')
    this.#files = repositoryFiles(root)
    this.#modificationTimes = this.#readModificationTimes()
    this.#key = computeKey(root, this.#files)
    const saved = existsSync(this.#path) ? (JSON.parse(readFileSync(this.#path, 'utf8')) as Saved) : null
    this.#passed = new Set(saved?.key === this.#key ? saved.passed : [])
    const parts = filters.map((filter) => relative(root, resolve(root, filter)))
    this.skipped = [...this.#passed].filter(
      (file) => parts.length === 0 || parts.some((part) => file.includes(part)),
    )
  }

  onInit(vitest: Vitest): void {
    this.#vitest = vitest
  }

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#reportSkipped()
    // End with success if every file has already passed. Vitest would fail a run that has no files.
    if (specifications.length === 0 && this.skipped.length > 0) process.exit(0)
  }

  onTestModuleEnd(module: TestModule): void {
    const isFiltered = this.#vitest.getGlobalTestNamePattern() !== undefined
    // After an edit during the run, a result may belong to the new content, and so is not saved.
    const isSameTree = this.#readModificationTimes() === this.#modificationTimes
    if (hasPassedInFull(module) && !isFiltered && isSameTree) this.#passed.add(module.relativeModuleId)
    this.#save()
  }

  onTestRunEnd(): void {
    this.#save()
    this.#reportSkipped()
  }

  #reportSkipped(): void {
    if (this.skipped.length === 0) return
    this.#vitest.logger.log(
      ` Files skipped because they have passed for this tree and seed: ${this.skipped.length}.` +
        ` To run them again, delete ${relative(this.#root, this.#path)}.`,
    )
  }

  #readModificationTimes(): string {
    const options = { throwIfNoEntry: false } as const
    return this.#files.map((file) => lstatSync(join(this.#root, file), options)?.mtimeMs).join()
  }

  #save(): void {
    // Forget each file that caused an unhandled error. The error fails the run, but none of the file's tests.
    for (const error of this.#vitest.state.getUnhandledErrors()) {
      const { VITEST_TEST_PATH: path } = error as { VITEST_TEST_PATH?: string }
      if (path !== undefined) this.#passed.delete(relative(this.#root, path))
    }
    // Replace the file by a rename, so that an interruption can't leave half of the file.
    const saved: Saved = { key: this.#key, passed: [...this.#passed] }
    mkdirSync(dirname(this.#path), { recursive: true })
    writeFileSync(`${this.#path}.${process.pid}`, JSON.stringify(saved))
    renameSync(`${this.#path}.${process.pid}`, this.#path)
  }
}
