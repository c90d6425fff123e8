/** Turns what an extension returns into HTML and texts. JavaScript has no types, so all of it is checked. */

import { html, raw } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import { z } from 'zod'
import { addAdminText } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Content, Text } from '#node/extension.ts'
import { LruMap } from '#util/lru.ts'

const formats = new LruMap<string, IntlMessageFormat>(1_000)

/** Validates a text. */
export const textSchema: z.ZodType<Text> = z.union(
  [z.string().min(1), z.object({ en: z.string().min(1) }).catchall(z.string())],
  'a string, or an object with `en` and further languages',
)

/** Comments, strings, escapes and unquoted URLs, in which a bracket has no meaning. */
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

/** Validates CSS. The theme's rules follow it in one file, and would become a part of an unfinished rule. */
export const cssSchema = z
  .string()
  .refine(isClosedCss, 'close every bracket, string and comment, and end with a complete rule')

/**
 * Returns `value` as `schema` parses it.
 * @throws Error that names `what` and the first mistake.
 */
export function parse<Output>(what: string, schema: z.ZodType<Output>, value: unknown): Output {
  const { data, error } = schema.safeParse(requireSync(what, value))
  if (error === undefined) return data
  const [{ path, message }] = error.issues as [z.core.$ZodIssue]
  throw new Error([what, ...(path.length === 0 ? [] : [path.join('.')]), message].join(': '))
}

/**
 * Returns `value`.
 * @throws Error if it is a promise. Its rejection is then reported like any other that nothing handles.
 */
export function requireSync<Value>(what: string, value: Value): Value {
  if (value instanceof Promise) throw new Error(`${what} can't be async`)
  return value
}

/** The tag of an extension's templates. Hono's would pass a promise on, and fail the whole page with it. */
export function template(strings: TemplateStringsArray, ...values: readonly Content[]) {
  return raw(String(requireSync('a value in HTML', html(strings, ...values)) as string))
}

/** Returns content as HTML that is rendered completely. */
export function toHtml(content: unknown): Html {
  return template`${content as Content}`
}

/** Returns the form of a text that fits a locale best, with its values filled in. */
export function translate(text: Text, locale: string, values?: Record<string, string | number>): string {
  const form = typeof text === 'string' ? text : (text[locale] ?? text[locale.split('-')[0]!] ?? text.en)
  if (values === undefined) return form
  const key = `${locale} ${form}`
  const format =
    formats.get(key) ?? new IntlMessageFormat(form, [locale, 'en'], undefined, { ignoreTag: true })
  formats.set(key, format)
  return format.format(values) as string
}

/** Returns the key under which the admin's `t` finds a text. It holds all forms, so it replaces no other. */
export function toAdminText(text: Text): string {
  return addAdminText(`extension|${JSON.stringify(text)}`, (language) => translate(text, language))
}
