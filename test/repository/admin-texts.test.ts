/** Tests that the admin's translations match the texts in the source. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { IntlMessageFormat } from 'intl-messageformat'
import { expect, test } from 'vitest'
import de from '../../http/i18n/admin/de.json' with { type: 'json' }
import errors from '../../http/i18n/admin/errors.de.json' with { type: 'json' }
import { repositoryFiles, root } from './sources.ts'

const call = /(?<![\w.])(?:t|tHtml|msg)\(\s*(?:'((?:[^'\\\n]|\\.)*)'|"((?:[^"\\\n]|\\.)*)")/g
const sources = repositoryFiles()
  .filter((path) => /^http\/.*\.ts$/.test(path))
  .map((path) => readFileSync(join(root, path), 'utf8'))
  .filter((source) => /from '[./a-z]*i18n\/admin\.ts'/.test(source))
const texts = new Set(
  sources.flatMap((source) =>
    [...source.matchAll(call)].map(([, single, double]) => (single ?? double)!.replace(/\\(.)/g, '$1')),
  ),
)

type Element = ReturnType<IntlMessageFormat['getAst']>[number]

/** Returns the names of the values and tags that a message uses. */
function listNames(elements: readonly Element[]): string[] {
  return elements.flatMap((element) => [
    ...('value' in element && element.type > 0 ? [element.value] : []),
    ...('children' in element ? listNames(element.children) : []),
    ...('options' in element ? Object.values(element.options).flatMap(({ value }) => listNames(value)) : []),
  ])
}

function describeNames(text: string): string {
  const ignoreTag = !text.includes('</')
  const names = listNames(new IntlMessageFormat(text, 'en', undefined, { ignoreTag }).getAst())
  return [...new Set(names)].toSorted().join()
}

test('each text has a German translation', () => {
  expect([...texts].filter((text) => !Object.hasOwn(de, text))).toEqual([])
})

test('each translation has a text', () => {
  expect(Object.keys(de).filter((text) => !texts.has(text))).toEqual([])
})

test('a translation uses the values and tags of its text', () => {
  const differing = Object.entries<string>(de).filter(
    ([text, translation]) => describeNames(text) !== describeNames(translation),
  )
  expect(differing).toEqual([])
})

test('no text is built by a template, which could not be translated', () => {
  expect(sources.flatMap((source) => source.match(/(?<![\w.])(t|tHtml|msg)\(\s*`.*/g) ?? [])).toEqual([])
})

const placeholder = /\{\w+\}/g

test('each literal part of a translated error message is in the source', () => {
  const code = repositoryFiles()
    .filter((path) => /^(node|http)\/.*\.ts$/.test(path))
    .map((path) => readFileSync(join(root, path), 'utf8'))
    .join('\n')
    .replace(/\\(['"`])/g, '$1')
  const isInSource = (key: string): boolean => key.split(placeholder).every((part) => code.includes(part))
  expect(Object.keys(errors).filter((key) => !isInSource(key))).toEqual([])
})

function listPlaceholders(text: string): string[] {
  return [...text.matchAll(placeholder)].map(([name]) => name).toSorted()
}

test('the translation of an error message has the placeholders of its key', () => {
  const differing = Object.entries<string>(errors).filter(
    ([key, translation]) => listPlaceholders(key).join() !== listPlaceholders(translation).join(),
  )
  expect(differing).toEqual([])
})

test('the key of an error message has text between its placeholders, and no placeholder twice', () => {
  const isAmbiguous = (key: string): boolean =>
    /^\{\w+\}$|\}\{/.test(key) || new Set(listPlaceholders(key)).size < listPlaceholders(key).length
  expect(Object.keys(errors).filter(isAmbiguous)).toEqual([])
})
