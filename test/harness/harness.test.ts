/** Tests the harness: every test file belongs to a tier, and skipped or killed tests are reported. */

import { describe, expect, test } from 'vitest'
import { repositoryFiles } from '../repository/sources.ts'
import { isTestInTier, selectProjects } from './projects.ts'
import { findMissing, formatMissing, program, type Requirement } from './requirements.ts'
import { runProgram } from './run-program.ts'
import type { Tier } from './settings.ts'

describe('tiers', () => {
  const listFiles = (tier: Tier): string[] => selectProjects(tier).flatMap(({ files }) => files)
  const testFiles = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))

  test('all runs every test file of the repository once', () => {
    expect(testFiles).toContain('test/harness/harness.test.ts')
    expect(listFiles('all').toSorted()).toEqual(testFiles)
  })

  test('quick and rest together, as CI runs them, leave no file out', () => {
    expect(new Set([...listFiles('quick'), ...listFiles('rest')])).toEqual(new Set(testFiles))
  })

  test.each(['rest', 'soak'] as const)('%s reruns the randomized files of the quick tier', (tier) => {
    const randomized = ['test/crdt/converge.test.ts', 'test/crdt/fuzz.test.ts', 'test/node/util/lru.test.ts']
    expect(listFiles(tier)).toEqual(expect.arrayContaining([...randomized, 'test/sim/sim.test.ts']))
    expect(listFiles(tier)).not.toContain('test/crdt/cart.test.ts')
  })

  test('of a file with tests of scale, rest runs exactly what quick leaves out', () => {
    const file = 'test/crdt/size.test.ts'
    const listTiers = (tags: string[]): Tier[] =>
      (['quick', 'rest', 'all'] as const).filter((tier) => isTestInTier(tier, file, tags))
    expect(listFiles('rest')).toContain(file)
    expect(listTiers(['scale'])).toEqual(['rest', 'all'])
    expect(listTiers([])).toEqual(['quick', 'all'])
  })
})

describe('requirements', () => {
  const absent: Requirement = { name: 'nginx', isMet: false, remedy: 'apt-get install nginx' }
  const otherMachine: Requirement = { name: 'Linux', isMet: false, remedy: null }

  test('programs are found on PATH', () => {
    expect([program('sh').isMet, program('no-such-program').isMet]).toEqual([true, false])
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
