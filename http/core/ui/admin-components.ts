/** Components shared by admin pages. */

import { html, raw } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { hourMs, minuteMs, dayMs } from '#util/durations.ts'
import { rethrowUnexpected, type ErrorCode } from '#util/errors.ts'
import { getFieldErrors, type FieldError } from '#util/field-errors.ts'
import { atField, nested, type Message } from '#util/message.ts'
import { textLink } from './components.ts'
import { msg, t } from './i18n/admin.ts'
import { translateMessage } from './i18n/errors.ts'
import type { I18n } from './i18n/messages.ts'
import type { Html } from './layouts/layout.ts'

const day = { month: 'short', day: 'numeric' } as const
const dayAndYear = { dateStyle: 'medium' } as const
const exactTime = { dateStyle: 'medium', timeStyle: 'long' } as const

function agoText(admin: I18n, agoMs: number, iso: string): string {
  if (agoMs < minuteMs) return t('just now')
  if (agoMs < hourMs) return t('{count} min ago', { count: Math.floor(agoMs / minuteMs) })
  if (agoMs < dayMs) return t('{count} h ago', { count: Math.floor(agoMs / hourMs) })
  return admin.date(iso, agoMs < 300 * dayMs ? day : dayAndYear)
}

/** Renders a relative time ("5 min ago") with the exact time as a tooltip. */
export function relativeTime(
  { now, branding: { admin } }: Pick<AppContext, 'now' | 'branding'>,
  iso: string,
): Html {
  const text = agoText(admin, now() - Date.parse(iso), iso)
  return html`<time datetime="${iso}" title="${admin.date(iso, exactTime)}">${text}</time>`
}

/** Converts the first letter to upper case. */
export function capitalize(text: string): string {
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`
}

/** Renders the link to the parent page. */
export function breadcrumb(href: string, label: string): Html {
  return html`<nav class="breadcrumbs" aria-label="${t('breadcrumb')}">${textLink(href, label)}</nav>`
}

/** Renders a row of tab links and marks the current tab. */
export function tabs(
  label: string,
  links: readonly { readonly href: string; readonly text: Html | string; readonly isCurrent: boolean }[],
): Html {
  return html`<nav class="tabs" aria-label="${label}">
    ${links.map(
      ({ href, text, isCurrent }) =>
        html`<a href="${href}" ${isCurrent && raw('aria-current="page"')}>${text}</a> `,
    )}
  </nav>`
}

const errorMessages: { readonly [code in ErrorCode]?: string } = {
  'no-primary': msg(
    'The cluster has no reachable primary right now. No changes were made. Try again in a moment.',
  ),
  overloaded: msg('The cluster is overloaded. No changes were made. Try again in a moment.'),
  behind: msg('This server is still catching up. No changes were made. Try again in a moment.'),
  'disk-full': msg('A server’s disk is full. No changes were made. Contact your administrator.'),
  'outcome-unknown': msg('The request timed out, but may have succeeded. Check before you try again.'),
}

/** Returns an error's message in the admin's language, with a capital and a final period. */
export function toSentence(message: Message): string {
  const text = translateMessage(message)
  return capitalize(/[.!?]$/.test(text) ? text : `${text}.`)
}

/**
 * Like `toSentence`, but if the message begins with the path of its first field error, it names that field as
 * staff know it: `form: change.amount: …` becomes "Amount: …".
 */
export function toLabeledSentence(message: Message, [first]: readonly FieldError[]): string {
  const { id, values } = nested(message)
  // The schema of a command or a query is the last check, and speaks of fields that staff have never seen.
  if (/^not a valid (?:command|query):/.test(id))
    return t('A value is not allowed here, or is too large. No changes were made. Check what you entered.')
  const { field, reason } = values
  if (first === undefined || typeof field !== 'string' || reason === undefined) return toSentence(message)
  // Remove the name of the request's part. An error about a whole form has only that name, and an empty path.
  if (first.path !== '' && field.replace(/^[a-z]+: /, '') !== first.path) return toSentence(message)
  const name = first.path.split('.').findLast((part) => /\D/.test(part))
  if (name === undefined) return toSentence(reason as Message)
  const label = capitalize(name.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`))
  return toSentence(atField(t(label), reason as Message))
}

/** Returns a staff-facing message for a SoukError. Rethrows any other error. */
export function describeError(error: unknown): string {
  rethrowUnexpected(error)
  const { code, data, source } = error
  const known = data['isOnHold'] === true ? undefined : errorMessages[code]
  return known === undefined ? toLabeledSentence(source.message, getFieldErrors(error)) : t(known)
}
