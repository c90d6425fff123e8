/** Tests that the admin's translations match the texts in the source. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { IntlMessageFormat } from 'intl-messageformat'
import { expect, test } from 'vitest'
import de from '#http/i18n/admin/de.json' with { type: 'json' }
import errors from '#http/i18n/admin/errors.de.json' with { type: 'json' }
import { findTexts } from './messages.ts'
import { listProductFiles, root } from './sources.ts'

const call = /(?<![\w.])(?:t|tHtml|tLink|msg)\(\s*(?:'((?:[^'\\\n]|\\.)*)'|"((?:[^"\\\n]|\\.)*)")/g
const sources = listProductFiles()
  .map((path) => readFileSync(join(root, path), 'utf8'))
  .filter((source) => /from '[#./a-z]*i18n\/admin\.ts'/.test(source))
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

test('each text of the admin has a German translation', () => {
  expect([...texts].filter((text) => !Object.hasOwn(de, text))).toEqual([])
})

test('each German translation belongs to a text that is still in the source', () => {
  expect(Object.keys(de).filter((text) => !texts.has(text))).toEqual([])
})

test('a translation has the same placeholders and HTML tags as its English text', () => {
  const differing = Object.entries<string>(de).filter(
    ([text, translation]) => describeNames(text) !== describeNames(translation),
  )
  expect(differing).toEqual([])
})

test('no translatable text is a template literal, which could not be looked up in the translations', () => {
  expect(sources.flatMap((source) => source.match(/(?<![\w.])(t|tHtml|tLink|msg)\(\s*`.*/g) ?? [])).toEqual(
    [],
  )
})

const placeholder = /\{\w+\}/g

const files = listProductFiles()
  .filter((path) => !path.endsWith('.d.ts'))
  .map((path) => ({ path, source: readFileSync(join(root, path), 'utf8') }))
/** The folders whose errors can reach the admin. Operators read the others, in English. */
const shopFolders = /^(util(?!\/thread)|node\/shop|http\/(shop|core\/(auth|ui))|features)\//
const parsed = files
  .filter(({ path, source }) => shopFolders.test(path) || source.includes('withValues('))
  .map(({ path, source }) => ({ path, ...findTexts(source) }))
const englishOnly = readFileSync(join(root, 'test/repository/english-only.txt'), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))

test('each translated error message is a string in the source', () => {
  const literals = new Set(parsed.flatMap((file) => file.literals))
  const isInSource = (id: string): boolean =>
    literals.has(id) || files.some(({ source }) => source.includes(`'${id}'`) || source.includes(`"${id}"`))
  expect(Object.keys(errors).filter((id) => !isInSource(id))).toEqual([])
})

test('each error message of the shop has a German translation, or is listed as English only', () => {
  const isKnown = (text: string): boolean =>
    Object.hasOwn(errors, text) || Object.hasOwn(de, text) || englishOnly.includes(text)
  const unknown = parsed
    .filter(({ path }) => shopFolders.test(path))
    .flatMap(({ path, messages }) =>
      messages.filter((text) => !isKnown(text)).map((text) => `${path}: ${text}`),
    )
  expect(unknown).toEqual([])
})

test('each message that is listed as English only is in the source, and has no translation', () => {
  const messages = new Set(parsed.flatMap((file) => file.messages))
  expect(englishOnly.filter((text) => !messages.has(text) || Object.hasOwn(errors, text))).toEqual([])
})

function listPlaceholders(text: string): string[] {
  return [...text.matchAll(placeholder)].map(([name]) => name).toSorted()
}

test('the translation of an error message has the same placeholders as the English message', () => {
  const differing = Object.entries<string>(errors).filter(
    ([key, translation]) => listPlaceholders(key).join() !== listPlaceholders(translation).join(),
  )
  expect(differing).toEqual([])
})
