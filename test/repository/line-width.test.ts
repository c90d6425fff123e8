/** The formatter breaks no comment, string or template, so this test holds them to its limit. */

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

/** Returns whether a line is mostly a URL, or is one text for translators, which must stay one literal. */
function isExempt(line: string): boolean {
  const url = /https?:\/\/[^\s'"`]+|(?<=url\(")data:[^"]+/.exec(line)?.[0] ?? ''
  const text = /^\s*(?:[\w'-]+: )?(['"`])(.*)\1,?$/.exec(line)?.[2] ?? ''
  return line.length - url.length <= 40 || translated.has(text.replaceAll(/\\(['"`])/g, '$1'))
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
  const isWide = (line: string): boolean => line.length > printWidth && Array.from(line).length > printWidth
  expect(findLines((line) => isWide(line) && !isExempt(line))).toEqual([])
})

test('each `@throws` starts a line', () => {
  expect(findLines((line) => /^\s*\/?\*+ .*\S @throws\b/.test(line))).toEqual([])
})
