/**
 * Analyzes a snippet's HTML, to find what the content security policy must allow for it, and to warn staff of
 * parts that won't work.
 */

import { hash } from 'node:crypto'
import { Parser } from 'htmlparser2'
import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Placement, Snippet } from './schemas.ts'

type Attributes = Readonly<Record<string, string>>

/** The parts of a snippet. */
type Inspection = {
  /** The code of its inline scripts. */
  readonly scripts: string[]
  /**
   * The snippet's purely informational `<meta>` elements, such as a site verification. The server renders
   * these into the page.
   */
  readonly metas: Attributes[]
  /** Its other elements, without the content of `<noscript>`. */
  readonly elements: { readonly name: string; readonly attributes: Attributes }[]
  /**
   * The origins of the URLs in the snippet's scripts and resource attributes, but not in ordinary links. At
   * run time, its scripts may load from other origins too.
   */
  readonly namedOrigins: string[]
  /** Whether it has text outside of all elements. */
  hasBareText: boolean
}

const scriptType = /^(|module|importmap|(text|application)\/(x-)?(java|ecma)script)$/i
/** Matches the `<meta>` names that would change the page's behavior, which snippets may not set. */
const reservedMetaName = /^(referrer|viewport|htmx-config)$/i

function isStatement({ name = '', property, content, ...others }: Attributes): boolean {
  const isNamed = name !== '' || property !== undefined
  return isNamed && content !== undefined && !reservedMetaName.test(name.trim()) && !('http-equiv' in others)
}

const urlPattern = /(?:\b(https?|wss?):|(?<=^|["'`(]))\/\/((?:[\w-]+\.)+[\w-]+|localhost)(:\d+)?/gi

function findOrigins({ scripts, elements }: Inspection): string[] {
  const urls = elements.flatMap(({ name, attributes: { src, href, action, srcset } }) =>
    [src, srcset, action, name === 'link' ? href : undefined].flatMap((url) => url?.trim() ?? []),
  )
  const origins = [...urls, ...scripts]
    .flatMap((text) => [...text.matchAll(urlPattern)])
    .map(([, scheme = 'https', host, port = '']) => `${scheme}://${host}${port}`.toLowerCase())
  return [...new Set(origins)]
}

function parse({ html, placement }: Snippet): Inspection {
  const found: Inspection = { scripts: [], metas: [], elements: [], namedOrigins: [], hasBareText: false }
  const open: string[] = []
  let code: string | null = null
  const parser = new Parser({
    onopentag(name, attributes) {
      const isInert = open.includes('noscript')
      open.push(name)
      if (isInert) return
      if (name === 'meta' && placement === 'head' && isStatement(attributes)) found.metas.push(attributes)
      else found.elements.push({ name, attributes })
      const { src, type = '' } = attributes
      if (name === 'script' && src === undefined && scriptType.test(type.trim())) code = ''
    },
    ontext(text) {
      if (code !== null) code += text
      if (open.length === 0 && text.trim() !== '') found.hasBareText = true
    },
    onclosetag() {
      open.pop()
      if (code !== null) found.scripts.push(code)
      code = null
    },
  })
  // Browsers normalize line breaks before they hash a script.
  parser.end(html.replaceAll(/\r\n?/g, '\n'))
  return { ...found, namedOrigins: findOrigins(found) }
}

const inspections = new WeakMap<Snippet, Inspection>()

/** Returns the parts of a snippet. It is parsed once. */
export function inspect(snippet: Snippet): Inspection {
  return inspections.getOrInsertComputed(snippet, parse)
}

/** Returns whether a snippet has more than the `<meta>` elements that the server renders. */
export function needsBrowser(snippet: Snippet): boolean {
  const { elements, hasBareText } = inspect(snippet)
  return elements.length > 0 || hasBareText
}

/** Returns the sources that allow a snippet's inline scripts in a content security policy. */
export function listHashes(snippet: Snippet): string[] {
  return inspect(snippet).scripts.map((code) => `'sha256-${hash('sha256', code, 'base64')}'`)
}

/** The placeholders that `browser/runtime.js` fills in. */
const placeholders: { readonly [placement in Placement]?: RegExp } = {
  product: /^product\.(handle|title|vendor|variant|sku|price|currency)$/,
  confirmation: /^order\.(number|total|tax|shipping|currency)$/,
}
const placeholderPattern = /\{\{\s*([\w.]+)\s*\}\}/g
/** The elements that `browser/runtime.js` removes, besides `<noscript>`, and those that the policy blocks. */
const blockedElements = new Set(['meta', 'base', 'title', 'object', 'embed'])

/** Returns what won't work in a snippet, and what it puts at risk, as sentences for staff. */
export function listWarnings({ isAdminOriginShared }: AppContext, snippet: Snippet): string[] {
  const { scripts, elements, namedOrigins, hasBareText } = inspect(snippet)
  const code = scripts.join('\n')
  const origins = namedOrigins.filter((origin) => !snippet.origins.includes(origin))
  const handlers = elements.flatMap(({ attributes }) =>
    Object.entries(attributes).flatMap(([name, value]) =>
      name.startsWith('on') ? name : /^\s*javascript:/i.test(value) ? 'javascript:' : [],
    ),
  )
  const tags = elements.flatMap(({ name }) => (blockedElements.has(name) ? `<${name}>` : []))
  const calls = code.match(/\b(document\.write(ln)?|eval|new Function)(?=\s*\()/g) ?? []
  const unknown = [...snippet.html.matchAll(placeholderPattern)]
    .filter(([, name]) => placeholders[snippet.placement]?.test(name!) !== true)
    .map(([written]) => written)
  const list = (items: readonly string[], describe: (names: string) => string): string | false =>
    items.length > 0 && describe([...new Set(items)].slice(0, 20).join(', '))
  return [
    list(origins, (names) => t('It names origins that are not allowed yet: {names}', { names })),
    list(handlers, (names) =>
      t('Code in attributes doesn’t run: {names}. Use addEventListener in a script instead.', { names }),
    ),
    list([...tags, ...calls], (names) => t('This has no effect: {names}', { names })),
    list(unknown, (names) => t('These placeholders have no value in this position: {names}', { names })),
    list(code.match(placeholderPattern) ?? [], (names) =>
      t('Placeholders aren’t filled in inside scripts: {names}. Read souk.product or souk.order instead.', {
        names,
      }),
    ),
    elements.some(({ name }) => name === 'noscript') &&
      t('The noscript part is left out, because visitors without JavaScript can’t consent. The rest works.'),
    hasBareText && t('Shoppers see its text as it is. If that is code, put it in a script element.'),
    isAdminOriginShared &&
      elements.some(({ name }) => name === 'script') &&
      t(
        'Its script runs at the admin’s address, where it could imitate the login. Ask your operator to give the admin its own host name with --admin-url.',
      ),
  ].filter((text) => text !== false)
}
