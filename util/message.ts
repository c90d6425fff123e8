/**
 * Messages that the admin can translate. As in gettext, the English text is the id. A message stays JSON data
 * wherever it travels or is stored, and becomes text only where it is shown.
 */

import type { z } from 'zod'
import type { ByName } from './objects.ts'

/** A text or number is inserted as it is, a message is translated, and a list is joined with commas. */
export type MessageValue = string | number | MessageWithValues | readonly MessageValue[]

/** An English text with `{name}` placeholders, and their values. */
export type MessageWithValues = {
  readonly id: string
  readonly values: ByName<MessageValue>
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

/** Returns the message of a zod issue. */
export function getIssueMessage(issue: z.core.$ZodIssue): Message {
  return (issue.code === 'custom' ? issue.params?.['source'] : undefined) ?? issue.message
}
