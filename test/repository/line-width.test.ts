/** The formatter breaks no comment, string, template or document, so this test holds them to its limit. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const { printWidth } = JSON.parse(read('.oxfmtrc.json')) as { printWidth: number }
const files = repositoryFiles()
const sources = files.filter(
  (path) => /\.([cm]?js|ts|css|sh)$/.test(path) || (!/\.\w+$/.test(path) && read(path).startsWith('#!')),
)
const translated = new Set(
  files
    .filter((path) => path.startsWith('http/i18n/admin/'))
    .flatMap((path) => Object.keys(JSON.parse(read(path)) as object)),
)

/**
 * Returns whether a line can't be wrapped: the line is mostly a URL, or is one text for translators, or has
 * the title of a test, which the formatter keeps on one line with its call.
 */
function isExempt(line: string): boolean {
  if (/^\s*test\(['"`]/.test(line)) return true
  const url = /https?:\/\/[^\s'"`]+|(?<=url\(")data:[^"]+/.exec(line)?.[0] ?? ''
  const text = /^\s*(?:[\w'-]+: )?(['"`])(.*)\1,?$/.exec(line)?.[2] ?? ''
  return line.length - url.length <= 40 || translated.has(text.replaceAll(/\\(['"`])/g, '$1'))
}

const isWide = (line: string): boolean => line.length > printWidth && Array.from(line).length > printWidth

/** Returns the wide lines of a document, except those of a benchmark's table, and a URL on its own line. */
function findWideProse(text: string): string[] {
  return text
    .replaceAll(/^<!-- bench: ([\w-]+) -->$[^]*?^<!-- bench: end of \1 -->$/gm, '')
    .split('\n')
    .filter((line) => isWide(line) && !/^\s*\S*https?:\/\/\S+$/.test(line))
}

function findLines(isWrong: (line: string) => boolean): string[] {
  return sources.flatMap((path) =>
    read(path)
      .split('\n')
      .flatMap((line, index) => (isWrong(line) ? `${path}:${index + 1}` : [])),
  )
}

test('no line of code is wider than the formatter’s limit', () => {
  expect(sources).toContain('scripts/souk')
  expect(findLines((line) => isWide(line) && !isExempt(line))).toEqual([])
})

test('no line of a document is wider than that', () => {
  const documents = files.filter((path) => path.endsWith('.md'))
  expect(documents).toEqual(expect.arrayContaining(['docs/README.md', 'node/core/log/README.md']))
  expect(documents.flatMap((path) => findWideProse(read(path)).map((line) => `${path}: ${line}`))).toEqual([])
})

test('only a generated table and a URL that cannot be wrapped may be wider', () => {
  const row = `| ${'a '.repeat(printWidth)}|`
  const url = `https://example.com/${'a'.repeat(printWidth)}`
  const table = ['<!-- bench: visit -->', row, '<!-- bench: end of visit -->']
  expect(findWideProse([...table, url, row, ...table, `See ${url}`].join('\n'))).toEqual([row, `See ${url}`])
})

test('each `@throws` starts a line', () => {
  expect(findLines((line) => /^\s*\/?\*+ .*\S @throws\b/.test(line))).toEqual([])
})
