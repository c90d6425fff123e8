/**
 * Converts what an extension returns into HTML and texts. All of it is validated at run time, because
 * extensions may be untyped JavaScript.
 */

import { html, raw } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import { z } from 'zod'
import { addAdminText } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Content, Text } from '#node/extension.ts'
import { LruMap } from '#util/lru.ts'

const formats = new LruMap<string, IntlMessageFormat>(1_000)

/** Validates an extension's text: a string, or an object with one translation per language. */
export const textSchema: z.ZodType<Text> = z.union(
  [z.string().min(1), z.object({ en: z.string().min(1) }).catchall(z.string())],
  'a string, or an object with `en` and further languages',
)

/**
 * Matches the parts of CSS in which a bracket has no meaning: comments, strings, escapes and unquoted URLs.
 */
const cssLiteral = /\/\*.*?\*\/|(["'])(?:\\.|(?!\1)[^\\\n])*\1|\\.|url\([^"'()]*\)/gis

function isClosedCss(css: string): boolean {
  const code = css.replace(cssLiteral, '').trimEnd()
  const open: string[] = []
  for (const [token] of code.matchAll(/[{}()[\]"']|\/\*/g)) {
    if (['{}', '()', '[]'].includes(`${open.at(-1)}${token}`)) open.pop()
    else open.push(token)
  }
  return open.length === 0 && (code === '' || code.endsWith('}'))
}

/**
 * Validates that an extension's CSS is complete. The theme's rules follow it in the same file, so an unclosed
 * rule would swallow them.
 */
export const cssSchema = z
  .string()
  .refine(isClosedCss, 'close every bracket, string and comment, and end with a complete rule')

/** Parses `value` with `schema`. @throws Error that names `what` and the first validation issue. */
export function parse<Output>(what: string, schema: z.ZodType<Output>, value: unknown): Output {
  const { data, error } = schema.safeParse(requireSync(what, value))
  if (error === undefined) return data
  const [{ path, message }] = error.issues as [z.core.$ZodIssue]
  throw new Error([what, path.join('.'), message].filter((part) => part !== '').join(': '))
}

/**
 * Returns `value`, which must not be a promise.
 * @throws Error if it is a promise. If that promise rejects later, it is reported as an unhandled rejection.
 */
export function requireSync<Value>(what: string, value: Value): Value {
  if (value instanceof Promise) throw new Error(`${what} can't be async`)
  return value
}

/**
 * The `html` template tag for extensions. Unlike Hono's own tag, it throws at once if a value is a promise,
 * because a rejection later would fail the whole page.
 */
export function template(strings: TemplateStringsArray, ...values: readonly Content[]) {
  return raw(String(requireSync('a value in HTML', html(strings, ...values)) as string))
}

/** Converts an extension's content to escaped, fully rendered HTML. */
export function toHtml(content: unknown): Html {
  return template`${content as Content}`
}

/** Returns the English wording of a text, which identifies that text. */
export function toSource(text: Text): string {
  return typeof text === 'string' ? text : text.en
}

/** Returns the extension's own translation of a text for a locale such as `de-AT`, if it has one. */
export function findForm(text: Text, locale: string): string | undefined {
  return typeof text === 'string' ? undefined : (text[locale] ?? text[locale.split('-')[0]!])
}

/** Returns the translation of a text that fits a locale best, with its placeholders filled from `values`. */
export function translate(text: Text, locale: string, values?: Record<string, string | number>): string {
  const form = findForm(text, locale) ?? toSource(text)
  if (values === undefined) return form
  const create = () => new IntlMessageFormat(form, [locale, 'en'], undefined, { ignoreTag: true })
  return formats.getOrInsertComputed(`${locale} ${form}`, create).format(values) as string
}

/**
 * Registers an extension's text with the admin's translations, and returns the key to pass to `t`. The key
 * contains all the translations, so it can't collide with a different text.
 */
export function toAdminText(text: Text): string {
  return addAdminText(`extension|${JSON.stringify(text)}`, (language) => translate(text, language))
}
