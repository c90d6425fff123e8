/** Tests the harness: every test file belongs to a tier, and skipped or killed tests are reported. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, type RunnerTask } from 'vitest'
import { repositoryFiles, root } from '../repository/sources.ts'
import { isTestInTier, selectProjects } from './projects.ts'
import { selectTasks } from './reporter.ts'
import { findMissing, formatMissing, program, type Requirement } from './requirements.ts'
import { runProgram } from './run-program.ts'
import { tiers, type Tier } from './settings.ts'

describe('tiers', () => {
  const listFiles = (tier: Tier): string[] => selectProjects(tier).flatMap(({ files }) => files)
  const testFiles = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))

  test('all runs every test file of the repository once', () => {
    expect(testFiles).toContain('test/harness/harness.test.ts')
    expect(listFiles('all').toSorted()).toEqual(testFiles)
  })

  test.for([
    { file: 'test/node/core/log/new.test.ts', tags: [], runBy: ['quick', 'all'] },
    { file: 'test/node/core/log/new.test.ts', tags: ['scale'], runBy: ['gate', 'all'] },
    { file: 'test/node/core/log/new.test.ts', tags: ['gate'], runBy: ['gate', 'all'] },
    { file: 'test/node/shop/new/new.test.ts', tags: [], runBy: ['gate', 'all'] },
    { file: 'test/http/new.test.ts', tags: ['quick', 'isolated'], runBy: ['quick', 'all'] },
    { file: 'test/http/new.test.ts', tags: ['quick', 'scale'], runBy: ['gate', 'all'] },
    { file: 'test/chaos/checkers/new.test.ts', tags: [], runBy: ['gate', 'all'] },
    { file: 'test/processes/new.test.ts', tags: ['scale'], runBy: ['all'] },
    { file: 'test/browser/new.test.ts', tags: ['gate'], runBy: ['gate', 'all'] },
  ])('a test in $file with the tags $tags is run by $runBy', ({ file, tags, runBy }) => {
    expect(tiers.filter((tier) => isTestInTier(tier, file, tags))).toEqual(runBy)
  })

  test('the gate loads a file of the quick tier only for its tests of scale', () => {
    expect(listFiles('gate')).toContain('test/crdt/size.test.ts')
    expect(listFiles('gate')).not.toContain('test/crdt/converge.test.ts')
  })

  test('quick and gate leave no test of a module or a feature out', () => {
    const run = new Set([...listFiles('quick'), ...listFiles('gate')])
    const others = testFiles.filter((path) => !run.has(path))
    expect(others.filter((path) => !/^test\/(processes|browser|chaos|sim)\//.test(path))).toEqual([])
  })

  test('the summary of a run leaves out the tests of other tiers, also within a suite', () => {
    const file = { name: 'test/crdt/new.test.ts' }
    const [quick, scale] = [[], ['scale']].map((tags) => ({ type: 'test', file, tags }))
    const tasks = [scale, { type: 'suite', tasks: [quick, scale] }] as RunnerTask[]
    expect(selectTasks(tasks, 'quick')).toEqual([{ type: 'suite', tasks: [quick] }])
  })

  test('no test is skipped in a way that the reporter can’t explain', () => {
    const unexplained = /\b(test|describe)(\.\w+)*\.(skip|skipIf|runIf|todo)\b/
    expect(testFiles.filter((path) => unexplained.test(readFileSync(join(root, path), 'utf8')))).toEqual([])
  })

  test('the quick tier builds no bundle, so its nodes start from the sources as a user’s do', () => {
    expect(listFiles('quick')).toContain('test/processes/launcher/tour.test.ts')
    expect(selectProjects('quick').filter(({ usesBundle }) => usesBundle)).toEqual([])
  })
})

describe('requirements', () => {
  const absent: Requirement = { name: 'nginx', isMet: false, remedy: 'apt-get install nginx' }
  const otherMachine: Requirement = { name: 'Linux', isMet: false, remedy: null }

  test('programs are found on PATH', () => {
    expect(program('sh').isMet).toBe(true)
    expect(program('no-such-program').isMet).toBe(false)
  })

  test('a missing program is an error in CI only', () => {
    expect(findMissing([program('sh'), absent], {})).toEqual([absent])
    expect(findMissing([absent], { CI: 'false' })).toEqual([absent])
    expect(() => findMissing([absent], { CI: 'true' })).toThrow('nginx (apt-get install nginx)')
    expect(findMissing([program('sh')], { CI: 'true' })).toEqual([])
  })

  test('CI skips a test for another platform without requiring its programs', () => {
    expect(findMissing([otherMachine, absent], { CI: 'true' })).toEqual([otherMachine])
  })

  test('each missing requirement is listed once', () => {
    expect(formatMissing([absent, otherMachine, absent])).toBe(
      'Missing: Linux, nginx (apt-get install nginx).',
    )
  })
})

describe('runProgram', () => {
  test('returns the exit code and the output', async () => {
    const outcome = await runProgram('sh', ['-c', 'echo out; echo err >&2; exit 3'])
    expect(outcome).toEqual({ code: 3, stdout: 'out\n', stderr: 'err\n' })
  })

  test('throws for a program that is killed before it prints anything', async () => {
    await expect(runProgram('sh', ['-c', 'kill -KILL $$'])).rejects.toThrow('killed by SIGKILL')
  })

  test('throws for a program that does not exist', async () => {
    await expect(runProgram('no-such-program', [])).rejects.toThrow('ENOENT')
  })
})
