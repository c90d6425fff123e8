/** The pages on the architecture name files that exist, every module, and a test for each guarantee. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { selectFiles } from '#test/harness/projects.ts'
import { toSelection } from '#test/harness/tiers.ts'
import { repositoryFiles, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const files = new Set(repositoryFiles())

/** Each guarantee's id, such as P1, with the test files that its list item names. */
const guarantees = [...read('docs/internals/guarantees.md').matchAll(/^- \*\*(P\d+)\..*(?:\n .*)*/gm)].map(
  ([row, id]) => ({
    id,
    tests: [...row.matchAll(/`(test\/[^`]+)`/g)].flatMap(([, path]) => path ?? []),
  }),
)

test('each documented guarantee names test files that exist, at least one of them outside the simulator', () => {
  expect(guarantees.length).toBeGreaterThanOrEqual(28)
  expect(guarantees.map(({ id }) => id)).toEqual(guarantees.map((_, index) => `P${index + 1}`))
  const named = guarantees.flatMap(({ tests }) => tests)
  expect(named.filter((path) => !path.endsWith('.test.ts') || !files.has(path))).toEqual([])
  expect(guarantees.filter(({ tests }) => tests.every((path) => path.startsWith('test/sim/')))).toEqual([])
})

test('each documented guarantee names a test outside the simulator that `npm test` runs', () => {
  const quick = selectFiles(toSelection('quick'))
    .map(({ path }) => path)
    .filter((path) => !path.startsWith('test/sim/'))
  expect(guarantees.filter(({ tests }) => !tests.some((path) => quick.includes(path)))).toEqual([])
})

test('every file that the architecture pages name exists', () => {
  const pages = ['consistency', 'flows', 'glossary', 'guarantees', 'modules']
  const page = ['ARCHITECTURE.md', ...pages.map((name) => `docs/internals/${name}.md`)].map(read).join('')
  const named = [...page.matchAll(/`([\w.-]+(?:\/[\w.-]+)+\.(?:ts|js|txt|sh|md))`/g)].flatMap(
    ([, path]) => path ?? [],
  )
  expect(named).toContain('node/core/log/driver.ts')
  expect(named.filter((path) => !files.has(path) && !files.has(`node/${path}`))).toEqual([])
})

test('docs/internals/modules.md lists every module', () => {
  const page = read('docs/internals/modules.md')
  const folders = [...files].flatMap(
    (path) =>
      /^(util|crdt|node\/(?:restore|(?:core|shop|ops)\/[\w-]+)|http|features|server|cli)\/.*\.ts$/.exec(
        path,
      )?.[1] ?? [],
  )
  const modules = new Set(folders)
  expect(modules).toContain('node/core/log')
  expect(
    [...modules].filter((module) => !page.includes(`- [${module}](../../${module}/README.md): `)),
  ).toEqual([])
})

test('docs/internals/dependencies.md lists every runtime dependency', () => {
  const { dependencies } = JSON.parse(read('package.json')) as {
    dependencies: { [name: string]: string }
  }
  const page = read('docs/internals/dependencies.md')
  const isThere = (name: string): boolean =>
    page.includes(`\`${name}\``) || page.includes(`\`${name.split('/')[0]}/*\``)
  expect(Object.keys(dependencies).filter((name) => !isThere(name))).toEqual([])
})
