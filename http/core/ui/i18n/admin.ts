/**
 * Translates the admin. As in gettext, the English text is the key, and `http/i18n/admin/` has the
 * translations. Texts are in ICU MessageFormat. An English text with two meanings is prefixed with a context,
 * as in `sorting|Order`.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { html } from 'hono/html'
import { IntlMessageFormat } from 'intl-messageformat'
import de from '#http/i18n/admin/de.json' with { type: 'json' }

type Html = ReturnType<typeof html>
type Tag = (content: Html) => Html

/** The languages of the admin, each with its own name. */
export const adminLanguages = { en: 'English', de: 'Deutsch' } as const
/** A language of the admin. */
export type AdminLanguage = keyof typeof adminLanguages

const translations: Record<AdminLanguage, Map<string, string>> = {
  en: new Map(),
  de: new Map(Object.entries(de)),
}
const languages = new AsyncLocalStorage<AdminLanguage>()
/** Caches compiled messages. It needs no size limit, because its keys come from texts in the source code. */
const formats = new Map<string, IntlMessageFormat>()
const defaultTags: Readonly<Record<string, Tag>> = {
  strong: (content) => html`<strong>${content}</strong>`,
  code: (content) => html`<code>${content}</code>`,
}

/** Runs `work` so that `t` translates into `language`. */
export function withAdminLanguage<Result>(language: AdminLanguage, work: () => Result): Result {
  return languages.run(language, work)
}

/** Returns the language of the current admin request. Outside an admin request, it returns English. */
export function getAdminLanguage(): AdminLanguage {
  return languages.getStore() ?? 'en'
}

function translate(text: string): string {
  return translations[getAdminLanguage()].get(text) ?? text.replace(/^[a-z]+\|/, '')
}

function getFormat(text: string, ignoreTag: boolean): IntlMessageFormat {
  const language = getAdminLanguage()
  const create = () => new IntlMessageFormat(translate(text), language, undefined, { ignoreTag })
  return formats.getOrInsertComputed(`${language} ${ignoreTag} ${text}`, create)
}

/**
 * Registers a text that is not in Souk's source, such as an extension's. Call it at startup. `findForm`
 * returns the text in each language. Returns `key`, which can then be passed to `t`.
 */
export function addAdminText(key: string, findForm: (language: AdminLanguage) => string): string {
  for (const [language, forms] of Object.entries(translations))
    forms.set(key, findForm(language as AdminLanguage))
  return key
}

/** Marks a text in a constant for translation. Pass it to `t` when the page is rendered. */
export function msg<const Text extends string>(text: Text): Text {
  return text
}

/**
 * Returns a text in the admin's language. `text` is a literal, or comes from `msg`. Don't call it while a
 * module loads.
 */
export function t(text: string, values?: Readonly<Record<string, string | number>>): string {
  return values === undefined ? translate(text) : (getFormat(text, true).format(values) as string)
}

/**
 * Like `t`, but returns HTML, and values may be HTML. The text may contain the tags `<strong>` and `<code>`.
 * It may also contain any other tag for which `values` has a function of the same name, such as `{ a:
 * linkTo(href) }`.
 */
export function tHtml(
  text: string,
  values: Readonly<Record<string, string | number | Html | Tag>> = {},
): Html {
  const entries = Object.entries({ ...defaultTags, ...values }).map(([name, value]) => [
    name,
    typeof value === 'function' ? (parts: unknown[]) => value(html`${parts}`) : value,
  ])
  const parts = getFormat(text, false).formatToParts<Html>(Object.fromEntries(entries))
  return html`${parts.map((part) => part.value)}`
}

/** Returns a function that wraps content in a link to `href`. Pass it as a value to `tHtml`. */
export function linkTo(href: string): Tag {
  return (content) => html`<a href="${href}">${content}</a>`
}

/** Returns a language's name in the language of the admin, such as "French (Belgium)" for `fr-BE`. */
export function nameLanguage(locale: string): string {
  return new Intl.DisplayNames(getAdminLanguage(), { type: 'language' }).of(locale) ?? locale
}

/** Like `tHtml`, for a text whose only placeholder is the link `<a>…</a>`. */
export function tLink(text: string, href: string): Html {
  return tHtml(text, { a: linkTo(href) })
}
