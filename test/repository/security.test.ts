/** Tests that the self-assessment covers OWASP ASVS 5.0. documents.test.ts checks that its files exist. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const chapters = read('docs/internals/security.md')
  .split(/^## (?=V\d)/m)
  .slice(1)
  .map((text) => ({ name: text.slice(0, text.indexOf(' ')), text }))

test('the OWASP ASVS self-assessment has all 17 chapters, and SECURITY.md links to it', () => {
  expect(chapters.map(({ name }) => name)).toEqual(Array.from({ length: 17 }, (_, at) => `V${at + 1}`))
  expect(read('SECURITY.md')).toContain('](docs/internals/security.md)')
})

test('each chapter of the self-assessment names a test, except those on OAuth and WebRTC, which do not apply', () => {
  const untested = chapters.filter(({ text }) => !/`test\/[\w/-]+\.test\.ts`/.test(text))
  expect(untested.map(({ name }) => name)).toEqual(['V10', 'V17'])
  for (const { text } of untested) expect(text).toContain('Not applicable')
})
