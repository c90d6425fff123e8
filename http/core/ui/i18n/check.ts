/** Validates translations, and a merchant's overrides of the built-in messages. */

import { IntlMessageFormat } from 'intl-messageformat'
import en from '#http/i18n/en.json' with { type: 'json' }
import { formatMessage, nested, withValues, type Message } from '#util/message.ts'
import type { MessageKey } from './messages.ts'

function isMessageKey(name: string): name is MessageKey {
  return Object.hasOwn(en, name)
}

type Part = {
  readonly type: number
  readonly value?: unknown
  readonly options?: Readonly<Record<string, { readonly value: readonly Part[] }>>
}

/** Element types in the AST of an ICU message: text, `{name}` and `#`. */
const literal = 0
const plain = 1
const hash = 7
const reasons: Readonly<Record<string, string>> = {
  EXPECT_ARGUMENT_CLOSING_BRACE: 'a “{” is not closed',
  UNCLOSED_QUOTE_IN_ARGUMENT_STYLE: 'a quote is not closed',
  EMPTY_ARGUMENT: 'a placeholder is empty',
  MISSING_OTHER_CLAUSE: 'a plural or select needs the case “other {…}”',
  MALFORMED_ARGUMENT: 'a placeholder name is invalid',
  UNMATCHED_CLOSING_TAG: 'a closing tag has no opening tag',
}

/** Lists each placeholder that a message uses, as `name:type` with the type number of the ICU AST. */
function listPlaceholders(parts: readonly Part[]): string[] {
  return parts.flatMap(({ type, value, options = {} }) =>
    type === literal || type === hash
      ? []
      : [
          `${String(value)}:${type}`,
          ...Object.values(options).flatMap((option) => listPlaceholders(option.value)),
        ],
  )
}

function parseMessage(text: string): readonly Part[] {
  return new IntlMessageFormat(text, 'en', undefined, { ignoreTag: true }).getAst() as readonly Part[]
}

/**
 * Returns why `text` cannot override the message `name`, as a sentence without a period, or null if it can.
 *
 * For an extension's text, pass the `original`. Without it, only the syntax is checked, so that a brand stays
 * valid on a node that lacks the extension.
 */
export function validateMessage(name: string, text: string, original = text): Message | null {
  if (!isMessageKey(name) && !name.startsWith('extension.')) return 'unknown message key'
  let uses: string[]
  let known: Set<string>
  try {
    uses = listPlaceholders(parseMessage(text))
    known = new Set(listPlaceholders(parseMessage(isMessageKey(name) ? en[name] : original)))
  } catch (error) {
    const code = error instanceof Error ? error.message : ''
    return reasons[code] ?? withValues('invalid ICU message ({code})', { code })
  }
  const values = [...new Set([...known].map((use) => use.slice(0, use.lastIndexOf(':'))))]
  const unknown = uses.find((use) => !known.has(use) && !values.some((value) => use === `${value}:${plain}`))
  if (unknown === undefined) return null
  const value = unknown.slice(0, unknown.lastIndexOf(':'))
  const placeholder = `{${value}}`
  if (values.includes(value))
    return withValues('{placeholder} can’t be used in this way here', { placeholder })
  const choice =
    values.length === 0
      ? 'this message takes none'
      : withValues('this message takes {placeholders}', { placeholders: values.map((one) => `{${one}}`) })
  return withValues('unknown placeholder {placeholder}: {advice}', { placeholder, advice: nested(choice) })
}

/** Returns the placeholders of the message `original` that the valid message `text` leaves out, as `{name}`. */
export function listLostPlaceholders(original: string, text: string): string[] {
  const listNames = (message: string) =>
    new Set(listPlaceholders(parseMessage(message)).map((use) => `{${use.split(':')[0]}}`))
  return [...listNames(original).difference(listNames(text))]
}

/**
 * Lists the messages that a language lacks, and those that are unknown, invalid, or leave out a placeholder.
 */
export function listLanguageProblems(messages: Readonly<Record<string, string>>): string[] {
  return [...new Set([...Object.keys(en), ...Object.keys(messages)])].flatMap((name) => {
    const text = messages[name]
    if (!text) return `${name}: missing`
    const reason = validateMessage(name, text)
    if (reason !== null) return `${name}: ${formatMessage(reason)}`
    return listLostPlaceholders(en[name as MessageKey], text).map((lost) => `${name}: lacks ${lost}`)
  })
}
