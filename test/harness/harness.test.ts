/** Tests the harness: every test file belongs to a tier, and skipped or killed tests are reported. */

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { repositoryFiles, root } from '#test/repository/sources.ts'
import { classifyFile, selectFiles } from './projects.ts'
import { findMissing, formatMissing, program, type Requirement } from './requirements.ts'
import { runProgram } from './run-program.ts'
import { findShardOfCommit, findShardOfFile, toSelection, type Tier } from './tiers.ts'

function listFiles(tier: Tier | 'all', shard: number | null = null): string[] {
  return selectFiles(toSelection(tier, shard)).map(({ path }) => path)
}

const testFiles = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))

describe('tiers', () => {
  // The marker is split in two, because Vitest would read the whole marker as a tag of this file.
  const toSource = (tags: string[]): string => tags.map((tag) => `// @module-${'tag'} ${tag}\n`).join('')

  test('a run of all tiers has every test file of the repository once', () => {
    expect(testFiles).toContain('test/harness/harness.test.ts')
    expect(listFiles('all')).toEqual(testFiles)
  })

  test.for([
    { file: 'test/crdt/new.test.ts', tags: [], tier: 'quick' },
    { file: 'test/crdt/new.test.ts', tags: ['gate'], tier: 'gate' },
    { file: 'test/new/new.test.ts', tags: [], tier: 'gate' },
    { file: 'test/http/new.test.ts', tags: ['isolated', 'quick'], tier: 'quick' },
    { file: 'test/chaos/new.test.ts', tags: [], tier: 'extended' },
    { file: 'test/chaos/checkers/new.test.ts', tags: [], tier: 'gate' },
  ])('$file with the tags $tags is in the tier $tier', ({ file, tags, tier }) => {
    expect(classifyFile(file, toSource(tags)).tier).toBe(tier)
  })

  test('a test file that is tagged with two tiers is refused', () => {
    expect(() => classifyFile('test/new.test.ts', toSource(['quick', 'gate']))).toThrow('both tags')
  })

  test('the extended tier has only process, browser, chaos and simulator tests, and no test of a module or a feature', () => {
    expect(
      listFiles('extended').filter((path) => !/^test\/(processes|browser|chaos|sim)\//.test(path)),
    ).toEqual([])
  })

  test('no test uses skip, skipIf, runIf or todo, for which the reporter could not print a reason', () => {
    const unexplained = /\b(test|describe)(\.\w+)*\.(skip|skipIf|runIf|todo)\b/
    expect(testFiles.filter((path) => unexplained.test(readFileSync(join(root, path), 'utf8')))).toEqual([])
  })

  test('the quick tier includes a simulation and the tour, which kills a real node during a purchase', () => {
    expect(listFiles('quick')).toContain('test/sim/sim.test.ts')
    expect(listFiles('quick')).toContain('test/processes/launcher/tour.test.ts')
  })

  test('no test of the quick tier uses the bundle, so its nodes start from the sources', () => {
    expect(selectFiles(toSelection('quick')).filter(({ project }) => project.usesBundle)).toEqual([])
  })
})

describe('shards of the extended tier', () => {
  const shards = [1, 2, 3, 4, 5]

  test('each file is in exactly one shard', () => {
    expect(shards.flatMap((shard) => listFiles('extended', shard)).toSorted()).toEqual(listFiles('extended'))
  })

  test('no shard has more than a third of the files', () => {
    const sizes = shards.map((shard) => listFiles('extended', shard).length)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(listFiles('extended').length / 3)
  })

  test('a file keeps its shard when it moves to another folder', () => {
    const moved = listFiles('extended', 1).map((path) => path.replace('test/', 'test/moved/'))
    expect(new Set(moved.map(findShardOfFile))).toEqual(new Set([1]))
  })

  test('`.ci/run` runs every file once, except for the files of the four shards that are not selected', () => {
    const leftOut = shards
      .filter((shard) => shard !== findShardOfCommit())
      .flatMap((shard) => listFiles('extended', shard))
    expect([...listFiles('quick'), ...listFiles('gate'), ...leftOut].toSorted()).toEqual(testFiles)
  })

  /** Creates a repository. Returns a function that commits there, and returns the shard of the new commit. */
  function createRepository(): (...flags: string[]) => number {
    const cwd = temporaryDirectory()
    const env = { PATH: process.env['PATH'] }
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.org', ...args], { cwd, env })
    git('init', '--quiet')
    return (...flags) => {
      git('commit', '--allow-empty', ...flags)
      return findShardOfCommit(cwd)
    }
  }

  test('five commits in a row run all five shards', () => {
    const commit = createRepository()
    expect(new Set(shards.map(() => commit('--message=next')))).toEqual(new Set(shards))
  })

  test('amending a commit does not change which shard runs for it', () => {
    const commit = createRepository()
    const shard = commit('--message=first')
    for (const message of ['second', 'third']) expect(commit('--amend', `--message=${message}`)).toBe(shard)
  })
})

describe('requirements', () => {
  const absent: Requirement = { name: 'nginx', isMet: false, remedy: 'apt-get install nginx' }
  const otherMachine: Requirement = { name: 'Linux', isMet: false, remedy: null }

  test('programs are found on PATH', () => {
    expect(program('sh').isMet).toBe(true)
    expect(program('no-such-program').isMet).toBe(false)
  })

  test('a missing program is an error in CI, and elsewhere only skips the test', () => {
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
