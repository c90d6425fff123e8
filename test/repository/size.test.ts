/**
 * Tests that each top-level folder stays within its limit in `size-limits.json`. See "Scope" in
 * CONTRIBUTING.md.
 */

import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { countTokens, findUnexplainedIncreases, type Limits, limitsFile } from './size.ts'
import { readSource, repositoryFiles, root } from './sources.ts'

const limits = JSON.parse(readSource(limitsFile)) as Limits
const codeFiles = repositoryFiles().filter((path) => path.includes('/') && /\.([cm]?js|ts|css)$/.test(path))
const filesByFolder = Map.groupBy(codeFiles, (path) => path.slice(0, path.indexOf('/') + 1))

/** Nothing in these folders runs in a shop, and more tests or examples are welcome. */
const unlimitedFolders = ['bench/', 'examples/', 'test/']
/** How far a limit may be above its folder's size. Otherwise deleted code would leave room for any addition. */
const headroomTokensMax = 2_000

test('every top-level folder with code has a size limit, or is explicitly exempt', () => {
  expect(new Set([...Object.keys(limits), ...unlimitedFolders])).toEqual(new Set(filesByFolder.keys()))
})

test.each(Object.entries(limits))('%s is within its limit of %i tokens', (folder, limit) => {
  const size = filesByFolder.get(folder)!.reduce((sum, path) => sum + countTokens(readSource(path)), 0)
  const advice = `${folder} has ${size} tokens. See "Scope" in CONTRIBUTING.md`
  expect(size, `${advice} before you raise its limit`).toBeLessThanOrEqual(limit)
  expect(limit - size, `${advice}, and lower its limit`).toBeLessThanOrEqual(headroomTokensMax)
})

test('every commit that has raised a size limit gives the reason in its message', () => {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' })
  const readLimits = (commit: string) => JSON.parse(git('show', `${commit}:${limitsFile}`)) as Limits
  const commits = git('log', '--format=%H', '--diff-filter=M', '--', limitsFile).match(/\w+/g) ?? []
  const unexplained = commits.flatMap((commit) => {
    const message = git('log', '-1', '--format=%B', commit)
    return findUnexplainedIncreases(readLimits(`${commit}^`), readLimits(commit), message).map(
      (folder) => `the message of ${commit} needs a line "Size-Increase: ${folder} REASON"`,
    )
  })
  expect(unexplained).toEqual([])
})

describe('an increase of a size limit', () => {
  const before = { 'node/': 1_000, 'http/': 1_000 }
  const after = { 'node/': 1_500, 'http/': 500 }

  test('counts as explained if the commit message has a Size-Increase line with the folder and a reason', () => {
    const message = 'orders: add returns\n\nSize-Increase: node/ returns must restock in the same command\n'
    expect(findUnexplainedIncreases(before, after, message)).toEqual([])
  })

  test.each(['orders: add returns', 'Size-Increase: node/ ', 'Size-Increase: http/ pages for returns'])(
    'does not count as explained by the commit message "%s"',
    (message) => {
      expect(findUnexplainedIncreases(before, after, message)).toEqual(['node/'])
    },
  )

  test('also needs an explanation if it is the first limit of a new folder', () => {
    expect(findUnexplainedIncreases(before, { ...before, 'lib/': 500 }, 'add lib')).toEqual(['lib/'])
  })
})

test('comments, imports, white space and the length of names do not count toward the size', () => {
  const documented = `import {\n  a,\n} from './a.ts'\n/** Why. */\nconst longName =\n  // How.\n  a('two words')\n`
  expect(countTokens(documented)).toBe(countTokens(`const b=a('c')`))
  expect(countTokens(documented)).toBe(7)
})
