/** Parts that several pages of the back office have. */
import { html, raw } from 'hono/html'
import { isFault } from '../../node/kit/faults.ts'
import type { FaultCode } from '../../node/kit/faults.ts'
import { problemKinds } from '../kit/problems.ts'
import { timeText } from '../page/format.ts'
import type { Html, View } from '../page/layout.ts'
import type { Shop } from '../shop.ts'

const minuteMs = 60_000
const dayMs = 86_400_000
const day = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' })
const dayOfYear = new Intl.DateTimeFormat('en', { dateStyle: 'medium' })

function agoText(agoMs: number, at: Date): string {
  if (agoMs < minuteMs) return 'just now'
  if (agoMs < 60 * minuteMs) return `${Math.floor(agoMs / minuteMs)} min ago`
  if (agoMs < dayMs) return `${Math.floor(agoMs / (60 * minuteMs))} h ago`
  return (agoMs < 300 * dayMs ? day : dayOfYear).format(at)
}

/** How long ago; the exact time is one look away. */
export function when({ now }: Pick<Shop, 'now'>, iso: string): Html {
  const at = new Date(iso)
  return html`<time datetime="${iso}" title="${timeText(iso)}">${agoText(now() - at.getTime(), at)}</time>`
}

/** Links of which one is where the reader is. */
export function tabs(
  label: string,
  links: readonly { readonly href: string; readonly text: string; readonly isCurrent: boolean }[],
): Html {
  return html`<nav class="tabs" aria-label="${label}">
    ${links.map(
      ({ href, text, isCurrent }) =>
        html`<a href="${href}" ${isCurrent ? raw('aria-current="page"') : ''}>${text}</a> `,
    )}
  </nav>`
}

/** A box in a row of a list, and the one that ticks all of them. */
export function pick(id: string, label: string, isPicked = false): Html {
  return html`<input
    type="checkbox"
    name="pick.${id}"
    value="on"
    aria-label="Choose ${label}"
    ${isPicked ? raw('checked') : ''}
  />`
}
export const pickAll = html`<input type="checkbox" class="pick-all" aria-label="Choose all" hidden />`

/** The ids that were ticked. */
export function picked(form: { readonly [name: string]: string }): string[] {
  return Object.keys(form)
    .filter((name) => name.startsWith('pick.'))
    .map((name) => name.slice('pick.'.length))
}

const sentences: { readonly [code in FaultCode]?: string } = {
  'no-primary':
    'The servers that keep orders and products can’t be reached right now. Nothing was changed; try again in a moment.',
  overloaded: 'The servers have too much to do right now. Nothing was changed; try again in a moment.',
  behind: 'This server is still catching up. Nothing was changed; try again in a moment.',
  'disk-full': 'A server’s disk is full. Nothing was changed; tell whoever runs the servers.',
  'outcome-unknown': 'No answer came in time. It may have been done; look before you try again.',
}

/** The text of a failure for staff. Rethrows an error that is not a fault. */
export function failureText(error: unknown): string {
  if (!isFault(error)) throw error
  return sentences[error.code] ?? sentenceOf(error.message)
}

/** The page on which it failed, with the reason. Throws what is no fault. */
export function refused(error: unknown, view: (reason: string) => View): View {
  if (!isFault(error)) throw error
  return { ...view(failureText(error)), status: problemKinds[error.code].status }
}

function sentenceOf(text: string): string {
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`
}
