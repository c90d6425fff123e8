/** Tests that the documents name only files and sections that exist, and omit no problem code. */

import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, test } from 'vitest'
import { problemKinds } from '#http/core/routes/problems.ts'
import { repositoryFiles, root } from './sources.ts'

const files = new Set(repositoryFiles())
const documents = [...files].filter((path) => path.endsWith('.md') && path !== 'CHANGELOG.md')

function read(path: string): string {
  return readFileSync(join(root, path), 'utf8')
}

/** Returns the targets of relative links, without fragments. */
function findLinks(text: string): string[] {
  const targets = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = '']) => target.replace(/#.*/, ''))
  return targets.filter((target) => target !== '' && !target.includes(':'))
}

/** Returns the file paths in backticks. */
function findPaths(text: string): string[] {
  const named = text.matchAll(/`([\w.-]+(?:\/[\w.-]+)+\.(?:ts|js|json|css|txt|sh|md|csv|cfg|conf))`/g)
  return [...named].map(([, path = '']) => path)
}

/** Returns the tests that a document names without a full path, after saying which folder they are in. */
function findRelativeTests(text: string): string[] {
  const folder = /^(?:Tests without a full path|The tests) are in `(test\/[\w/-]+)`/m.exec(text)?.[1]
  const names = [...text.matchAll(/`(?!test\/)([\w/-]+\.test\.ts)`/g)].map(([, name = '']) => name)
  return folder === undefined ? [] : names.map((name) => posix.join(folder, name))
}

/** Whether the repository has this file or folder. */
function exists(path: string): boolean {
  return files.has(path) || [...files].some((file) => file.startsWith(`${path.replace(/\/$/, '')}/`))
}

test.each(documents)('every file that %s names exists', (document) => {
  const text = read(document)
  const folder = posix.dirname(document)
  const links = findLinks(text).filter((link) => !exists(posix.join(folder, link)))
  const places = ['', 'node', folder, `test/${folder}`]
  const paths = findPaths(text).filter((path) => !places.some((from) => files.has(posix.join(from, path))))
  const tests = findRelativeTests(text).filter((path) => !files.has(path))
  expect([...links, ...paths, ...tests]).toEqual([])
})

/** Returns the anchors that GitHub generates for the headings. */
function findAnchors(text: string): string[] {
  const headings = text.replace(/```[\s\S]*?```/g, '').matchAll(/^#+ (.+)$/gm)
  return [...headings].map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\d\- _]/gu, '')
      .replaceAll(' ', '-'),
  )
}

test.each(documents)('every section that %s links to exists', (document) => {
  const links = [...read(document).matchAll(/\]\(([^)\s:#]*)#([^)\s]+)\)/g)]
  const broken = links.filter(([, path = '', anchor = '']) => {
    const target = path === '' ? document : posix.join(posix.dirname(document), path)
    return !findAnchors(read(target)).includes(anchor)
  })
  expect(broken.map(([link]) => link)).toEqual([])
})

test('the helpers of these tests find known documents, links and paths, so the checks above are not vacuous', () => {
  expect(documents).toEqual(
    expect.arrayContaining(['README.md', 'docs/operating/README.md', 'node/core/log/README.md']),
  )
  expect(findLinks(read('README.md'))).toContain('ARCHITECTURE.md')
  expect(findPaths(read('ARCHITECTURE.md'))).toContain('node/core/log/driver.ts')
  expect(findRelativeTests(read('node/core/log/README.md'))).toContain('test/node/core/log/disk.test.ts')
})

test('the API’s page on errors lists every problem code with its HTTP status', () => {
  const page = read('docs/extending/api/errors.md')
  const rows = Object.entries(problemKinds).map(([code, { status }]) => `| \`${code}\` | ${status} |`)
  expect(rows).toContain('| `not-found` | 404 |')
  expect(rows.filter((row) => !page.includes(row))).toEqual([])
})
