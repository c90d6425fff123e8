/** ARCHITECTURE.md names files that exist, every module, and a test for each guarantee. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { selectProjects } from '../harness/projects.ts'
import { repositoryFiles, root } from './sources.ts'

const page = readFileSync(join(root, 'ARCHITECTURE.md'), 'utf8')
const files = new Set(repositoryFiles())

/** The rows of the guarantee table: each id, such as P1, with the test files that the row names. */
const guarantees = [...page.matchAll(/^\| (P\d+) \|.*$/gm)].map(([row, id]) => ({
  id,
  tests: [...row.matchAll(/`(test\/[^`]+)`/g)].flatMap(([, path]) => path ?? []),
}))

test('each guarantee names tests that exist, and not only the simulator', () => {
  expect(guarantees.map(({ id }) => id)).toContain('P1')
  const named = guarantees.flatMap(({ tests }) => tests)
  expect(named.filter((path) => !path.endsWith('.test.ts') || !files.has(path))).toEqual([])
  expect(guarantees.filter(({ tests }) => tests.every((path) => path.startsWith('test/sim/')))).toEqual([])
})

test('each guarantee names a test that `npm test` runs, besides the simulator', () => {
  const quick = selectProjects('quick')
    .flatMap((project) => project.files)
    .filter((path) => !path.startsWith('test/sim/'))
  expect(guarantees.filter(({ tests }) => !tests.some((path) => quick.includes(path)))).toEqual([])
})

test('every file that it names exists', () => {
  const named = [...page.matchAll(/`([\w.-]+(?:\/[\w.-]+)+\.(?:ts|js|txt|sh|md))`/g)].flatMap(
    ([, path]) => path ?? [],
  )
  expect(named).toContain('node/core/log/driver.ts')
  expect(named.filter((path) => !files.has(path) && !files.has(`node/${path}`))).toEqual([])
})

test('its table lists every module', () => {
  const folders = [...files].flatMap(
    (path) => /^(http|crdt|node\/(?:process|(?:core|shop|ops)\/[\w-]+))\/.*\.ts$/.exec(path)?.[1] ?? [],
  )
  const modules = new Set(folders)
  expect(modules).toContain('node/core/log')
  expect([...modules].filter((module) => !page.includes(`| [${module}](${module}/README.md) |`))).toEqual([])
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
