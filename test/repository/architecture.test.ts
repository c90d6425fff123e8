/** ARCHITECTURE.md names real files, every room, flows that can be followed, and tests for each promise. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

const promises = 11
const page = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8')
const files = new Set(repositoryFiles())

/** Cells of the rows of the table of promises, by promise. */
function testsOf(promise: string): string[] {
  const row = page.split('\n').find((line) => line.startsWith(`| ${promise} |`)) ?? ''
  return [...row.matchAll(/`(test\/[^`]+)`/g)].flatMap(([, path]) => path ?? [])
}

test.each(Array.from({ length: promises }, (_, index) => `P${index + 1}`))(
  '%s is held by tests that exist',
  (promise) => {
    const named = testsOf(promise)
    expect(named.length).toBeGreaterThan(1)
    expect(named.filter((path) => !path.endsWith('.test.ts') || !files.has(path))).toEqual([])
  },
)

test('no promise is kept by simulation alone', () => {
  for (let number = 1; number <= promises; number += 1)
    expect(testsOf(`P${number}`).filter((path) => !path.startsWith('test/sim/'))).not.toEqual([])
})

test('every file that it names exists', () => {
  const named = [...page.matchAll(/`([\w.-]+(?:\/[\w.-]+)+\.(?:ts|js|txt|sh|md))`/g)].flatMap(
    ([, path]) => path ?? [],
  )
  expect(named.length).toBeGreaterThan(50)
  expect(named.filter((path) => !files.has(path) && !files.has(`node/${path}`))).toEqual([])
})

test('its table has every room', () => {
  const folders = [...files].flatMap((path) => /^(http|crdt|node\/[\w-]+)\/.*\.ts$/.exec(path)?.[1] ?? [])
  const rooms = new Set(folders.filter((folder) => folder !== 'node/kit'))
  expect([...rooms].filter((room) => !page.includes(`| [${room}](${room}/README.md) |`))).toEqual([])
})

test('CONTRIBUTING.md says what each package is for', () => {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    dependencies: { [name: string]: string }
  }
  const table = readFileSync(join(root, 'CONTRIBUTING.md'), 'utf8').split('\n## Dependencies\n')[1] ?? ''
  const isThere = (name: string): boolean =>
    table.includes(`\`${name}\``) || table.includes(`\`${name.split('/')[0]}/*\``)
  expect(Object.keys(dependencies).filter((name) => !isThere(name))).toEqual([])
})

test.each([
  ['An addition to a cart', 10],
  ['An order', 12],
  ['A change of the catalog', 12],
])('%s passes at most %i files, one in each step', (title, filesMax) => {
  const section = page.split(`\n## ${title}\n`)[1]?.split('\n## ')[0] ?? ''
  const steps = section.split('\n').filter((line) => /^\d+\. /.test(line))
  expect(steps.length).toBeGreaterThan(5)
  expect(steps.length).toBeLessThanOrEqual(filesMax)
  expect(steps.filter((step) => !files.has(/^\d+\. `([^`]+)` - /.exec(step)?.[1] ?? ''))).toEqual([])
})
