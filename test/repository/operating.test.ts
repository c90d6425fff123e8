/**
 * Tests the indexes of the documentation, and that the pages, commands and figures which the code and the
 * documentation refer to exist.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadCommands } from '#cli/commands.ts'
import { listUnreadHeadings, readBlocks } from '#test/production/guide.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import { listProductFiles, repositoryFiles, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const findAll = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found]) => found!)
const files = repositoryFiles()
const listPages = (folder: string): string[] =>
  files.filter((path) => path.startsWith(folder) && path.endsWith('.md'))
const sources = listProductFiles()

test.each(['merchant', 'operating', 'extending', 'internals'])(
  'README.md and docs/README.md link to the index of docs/%s, which links to all of its pages',
  (name) => {
    expect(read('README.md')).toContain(`](docs/${name}/README.md)`)
    expect(read('docs/README.md')).toContain(`](${name}/README.md)`)
    const links = findAll(read(`docs/${name}/README.md`), /\]\(([^)#]+)/g)
    const linked = new Set(['README.md', ...links].map((link) => join('docs', name, link)))
    const pages = [
      ...listPages(`docs/${name}/`),
      ...(name === 'operating' ? listPages('docs/reference/') : []),
    ]
    expect(pages.filter((page) => !linked.has(page))).toEqual([])
  },
)

test('every page in docs/ except the README is in a subfolder', () => {
  expect(listPages('docs/').filter((path) => path.split('/').length === 2)).toEqual(['docs/README.md'])
})

test('every documentation page that the code names exists', () => {
  const texts = files.filter((path) => /^(?!test\/|bench\/).*\.(ts|json|txt)$/.test(path))
  const named = texts.flatMap((path) => findAll(read(path), /\b(docs\/[\w/-]+\.md)/g))
  expect(named).toContain('docs/merchant/open.md')
  expect(named.filter((page) => !files.includes(page))).toEqual([])
})

test('every documentation page that a message or a deployment file names exists', () => {
  const inCode = sources.flatMap((path) => findAll(read(path), /seePage\('([^']+)'/g))
  const ofIssues = Object.values(troubleKinds).map(({ page }) => `troubles/${page}`)
  const installed = files
    .filter((path) => path.startsWith('deploy/'))
    .flatMap((path) => findAll(read(path), /docs\/operating\/([\w/-]+)\.md/g))
  for (const named of [inCode, ofIssues, installed]) {
    expect(named).toContainEqual(expect.stringMatching(/^troubles\//))
    expect(named.filter((page) => !files.includes(`docs/operating/${page}.md`))).toEqual([])
  }
})

test('no message hard-codes a path in docs/operating, because an installed package has those pages elsewhere', () => {
  const hasPath = (path: string): boolean => /^(?!\s*(\/?\*|\/\/)).*docs\/operating/m.test(read(path))
  expect(sources.filter(hasPath)).toEqual([])
})

test('every `souk` command in the documentation exists, and accepts the flags that are shown with it', async () => {
  const commands = await loadCommands()
  const text = [
    'README.md',
    ...['operating', 'merchant', 'internals'].flatMap((name) => listPages(`docs/${name}/`)),
  ]
    .map(read)
    .join('')
    .replaceAll('\\\n', ' ')
  const calls = findAll(text, /(?:`|^ *|sudo (?:-u souk )?)souk ([a-z][^`\n|>]*)/gm)
  expect(calls).toContain('recover --data /var/lib/souk --confirm CONFIRMATION')
  const isValid = (call: string): boolean => {
    const command = commands.get(call.split(' ')[0]!)
    return command !== undefined && findAll(call, / --([\w-]+)/g).every((flag) => flag in command.flags)
  }
  expect(calls.filter((call) => !isValid(call))).toEqual([])
})

test('the production test runs the commands of every section of its guide pages, and refers only to sections that exist', () => {
  const steps = ['main', 'scene', 'snapshots'].map((name) => read(`test/production/${name}.ts`)).join('')
  for (const heading of findAll(steps, /\bfollow\(\w+, '([^']+)'/g))
    expect(readBlocks(heading, { VERSION: '1.0.0' })).toContain('souk')
  expect(listUnreadHeadings()).toEqual([])
})

test.each(['README.md', 'docs/operating/capacity.md'])(
  'every performance figure in %s also appears in the benchmark results',
  (page) => {
    const figures = findAll(read(page), /(?<=\| )([\d.,]+(?:\/s| ms| MiB))(?= \|)/g)
    const results = read('bench/README.md')
    expect(figures).not.toEqual([])
    expect(figures.filter((figure) => !results.includes(`| ${figure} |`))).toEqual([])
  },
)
