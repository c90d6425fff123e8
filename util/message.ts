/**
 * Messages that the admin can translate. As in gettext, the English text is the id. A message stays JSON data
 * wherever it travels or is stored, and becomes text only where it is shown.
 */

import type { z } from 'zod'

/** A text or number is inserted as it is, a message is translated, and a list is joined with commas. */
export type MessageValue = string | number | MessageWithValues | readonly MessageValue[]

/** An English text with `{name}` placeholders, and their values. */
export type MessageWithValues = {
  readonly id: string
  readonly values: Readonly<Record<string, MessageValue>>
}

/** A fixed sentence, which is its own id, or a text with values. */
export type Message = string | MessageWithValues

type Placeholder<Id extends string> = Id extends `${string}{${infer Name}}${infer Rest}`
  ? Name | Placeholder<Rest>
  : never

/**
 * Creates a message from an English text with `{name}` placeholders, and a value for each. `id` must be a
 * string literal.
 */
export function withValues<const Id extends string>(
  id: Id,
  values: { readonly [name in Placeholder<Id>]: MessageValue },
): MessageWithValues {
  return { id, values }
}

/**
 * Wraps a message for use as a placeholder value of another message, so that it is translated too. Never pass
 * text that a user has entered.
 */
export function nested(message: Message): MessageWithValues {
  return typeof message === 'string' ? { id: message, values: {} } : message
}

/**
 * Returns whether a result is a `Message`. Use it with functions that return either a value or an error
 * message.
 */
export function isMessage(result: Message | object): result is Message {
  return typeof result === 'string' || ('id' in result && 'values' in result)
}

/** Prefixes a message with the field or place that it is about. */
export function atField(field: MessageValue, reason: Message): MessageWithValues {
  return withValues('{field}: {reason}', { field, reason: nested(reason) })
}

/** Returns the text of a message. It is English, unless `translate` maps the ids to another language. */
export function formatMessage(message: Message, translate = (id: string): string => id): string {
  const formatValue = (value: MessageValue): string => {
    if (typeof value !== 'object') return String(value)
    return 'id' in value ? formatMessage(value, translate) : value.map(formatValue).join(', ')
  }
  if (typeof message === 'string') return translate(message)
  const { id, values } = message
  return translate(id).replaceAll(/\{(\w+)\}/g, (placeholder, name: string) =>
    Object.hasOwn(values, name) ? formatValue(values[name]!) : placeholder,
  )
}

/** Returns a custom zod issue that keeps the id and values of its message, for `getIssueMessage`. */
export function toIssue(message: Message) {
  return { code: 'custom', message: formatMessage(message), params: { source: message } } as const
}

/**
 * Matches the start of the messages that zod writes itself, such as "Too small: expected number to be >=0".
 */
const zodWording = /^(?:Invalid |Too (?:small|big): |Unrecognized key)/

function describeTooSmall({ origin, minimum, inclusive }: z.core.$ZodIssueTooSmall): Message {
  const min = String(minimum)
  if (origin !== 'string' && origin !== 'array')
    return inclusive === false
      ? withValues('must be above {min}', { min })
      : withValues('must be at least {min}', { min })
  if (min === '1') return 'must not be empty'
  return origin === 'string'
    ? withValues('must have at least {min} characters', { min })
    : withValues('must have at least {min} entries', { min })
}

function describeTooBig({ origin, maximum, inclusive }: z.core.$ZodIssueTooBig): Message {
  const max = String(maximum)
  if (origin === 'string') return withValues('must have at most {max} characters', { max })
  if (origin === 'array') return withValues('must have at most {max} entries', { max })
  return inclusive === false
    ? withValues('must be less than {max}', { max })
    : withValues('must be at most {max}', { max })
}

/** The messages for a value that lacks a type or a format, by zod's name of that type or format. */
const expectations: ReadonlyMap<string, Message> = new Map([
  ['string', 'must be a text'],
  ['number', 'must be a number'],
  ['int', 'must be a whole number'],
  ['boolean', 'must be true or false'],
  ['array', 'must be a list'],
  ['object', 'must be an object'],
  ['record', 'must be an object'],
  ['email', 'must be an email address'],
  ['url', 'must be a URL such as https://example.com/souk'],
  ['date', 'must be a date, such as 2027-01-31'],
  ['datetime', 'must be a date with a time, such as 2027-01-31T09:00:00Z'],
])

function describeChoices(choices: readonly unknown[]): Message {
  return withValues('must be one of: {choices}', { choices: choices.map(String) })
}

function describeIssue(issue: z.core.$ZodIssue): Message {
  if (issue.code === 'too_small') return describeTooSmall(issue)
  if (issue.code === 'too_big') return describeTooBig(issue)
  if (issue.code === 'invalid_value') return describeChoices(issue.values)
  if ('options' in issue && Array.isArray(issue.options)) return describeChoices(issue.options)
  if (issue.code === 'unrecognized_keys') return atField(issue.keys, 'unknown field')
  if (issue.code === 'invalid_key') return getIssueMessage(issue.issues[0]!)
  if (issue.code === 'invalid_format') return expectations.get(issue.format) ?? 'has the wrong format'
  if (issue.code !== 'invalid_type') return 'not valid'
  // Only the message tells that the value is missing, because an issue does not keep its input.
  if (issue.message.endsWith('received undefined')) return 'is required'
  return expectations.get(issue.expected) ?? 'not valid'
}

/**
 * Returns the message of a zod issue: the one that the schema gives, or else a plain one that the admin can
 * translate. Zod's own wording is never returned.
 */
export function getIssueMessage(issue: z.core.$ZodIssue): Message {
  if (issue.code === 'custom' && issue.params?.['source'] !== undefined) return issue.params['source']
  return zodWording.test(issue.message) ? describeIssue(issue) : issue.message
}
