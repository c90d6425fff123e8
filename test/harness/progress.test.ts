/** Tests which files `npm run test:all` skips. Only the last test starts Vitest, in a tiny repository. */

import { execFileSync } from 'node:child_process'
import { rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { TestModule, Vitest } from 'vitest/node'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { root as soukRoot } from '#test/repository/sources.ts'
import { Progress } from './progress.ts'
import { runProgram } from './run-program.ts'

/** Creates a Git working tree with these uncommitted files. */
function createTree(files: { readonly [name: string]: string }): string {
  const root = temporaryDirectory()
  execFileSync('git', ['init', '--quiet', root])
  for (const [name, text] of Object.entries({ '.gitignore': 'test/results/\nnode_modules/\n', ...files }))
    writeFileSync(join(root, name), text)
  return root
}

/** Reports that `a.test.ts` has passed, in a run that then ends abruptly. */
function reportPass(progress: Progress, namePattern?: RegExp): void {
  const vitest = { getGlobalTestNamePattern: () => namePattern, state: { getUnhandledErrors: () => [] } }
  const module = { relativeModuleId: 'a.test.ts', state: () => 'passed', children: { allTests: () => [] } }
  progress.onInit(vitest as unknown as Vitest)
  progress.onTestModuleEnd(module as unknown as TestModule)
}

describe('when a test run is resumed, a file that has already passed', () => {
  const prepare = (): string => {
    const root = createTree({ 'code.ts': 'old' })
    reportPass(new Progress(root, []))
    return root
  }

  test('is skipped', () => {
    expect(new Progress(prepare(), []).skipped).toEqual(['a.test.ts'])
  })

  test('is not reported as skipped if the run selects only other files', () => {
    expect(new Progress(prepare(), ['b.test']).skipped).toEqual([])
  })

  test.for([
    ['an uncommitted edit', (root: string) => writeFileSync(join(root, 'code.ts'), 'new')],
    ['a file was added', (root: string) => writeFileSync(join(root, 'added.ts'), '')],
    ['a file was deleted', (root: string) => rmSync(join(root, 'code.ts'))],
    ['the seed has changed', () => vi.stubEnv('SOUK_TEST_SEED', `${process.env['SOUK_TEST_SEED']}0`)],
  ] as const)('runs again after %s', ([, change]) => {
    onTestFinished(() => void vi.unstubAllEnvs())
    const root = prepare()
    change(root)
    expect(new Progress(root, []).skipped).toEqual([])
  })

  test('runs again if its tests were filtered by name', () => {
    const root = createTree({})
    reportPass(new Progress(root, []), /name/)
    expect(new Progress(root, []).skipped).toEqual([])
  })

  test('runs again if the tree was edited during the run, even if the edit was undone', () => {
    const root = createTree({ 'code.ts': 'old' })
    const progress = new Progress(root, [])
    utimesSync(join(root, 'code.ts'), 1, 1)
    reportPass(progress)
    expect(new Progress(root, []).skipped).toEqual([])
  })
})

test('a run records a file as passed only if all of its tests ran and nothing failed', async () => {
  const passing = `test('passes', () => {})\n`
  const root = createTree({
    'vitest.config.mjs': `import { Progress } from ${JSON.stringify(join(import.meta.dirname, 'progress.ts'))}
      const reporters = ['default', new Progress(process.cwd(), [])]
      export default { test: { globals: true, isolate: false, maxWorkers: 1, reporters } }`,
    'passed.test.js': passing,
    'failed.test.js': `${passing}test('fails', () => expect(1).toBe(2))`,
    'skipped.test.js': `${passing}test('is skipped', { skip: true }, () => {})`,
    'partial.test.js': `test('lacks a program', { meta: { missing: [{ name: 'nginx' }] } }, () => {})`,
    'unhandled.test.js': `test('leaves a rejection unhandled', async () => {
      Promise.reject(new Error('unhandled'))
      await new Promise((resolve) => setImmediate(resolve))
    })`,
  })
  // Load the configuration natively. Without `node_modules`, Vite would put a temporary file into the tree.
  const args = [join(soukRoot, 'node_modules/vitest/vitest.mjs'), 'run', '--configLoader', 'native']
  const env = { ...process.env, NO_COLOR: '1' }
  const { code, stdout } = await runProgram(process.execPath, args, { cwd: root, env })
  expect(stdout).toContain('1 failed | 4 passed (5)')
  expect(code).toBe(1)
  expect(new Progress(root, []).skipped).toEqual(['passed.test.js'])
})
