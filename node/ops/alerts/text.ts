/** The emails about alerts. They are English, like the status that they quote. */

import { formatMinute } from '#node/core/log/outcome.ts'
import type { Mail } from '#node/shop/mail/mail.ts'
import { formatDuration } from '#util/durations.ts'
import { toOneLine } from '#util/unicode.ts'
import type { Alert, Notice } from './messages.ts'
import type { ShopProfile } from './port.ts'
import { waitingKey } from './troubles.ts'

/** An email without its recipient. */
export type AlertMail = Omit<Mail, 'to'>
/**
 * The lines of a paragraph. In HTML, a paragraph of several lines has a bold first line, and a URL at the end
 * of a one-line paragraph becomes a link.
 */
type Paragraph = readonly string[]

const subjectLengthMax = 150
const partitionAdvice = (node: string): string =>
  `If ${node} is only cut off from the other hosts, they are still ` +
  'selling. Check them before you recover anything.'

function escapeHtml(text: string): string {
  return text.replaceAll(/[&<>"]/g, (character) => `&#${character.codePointAt(0)};`)
}

function toHtml([first = '', ...rest]: Paragraph): string {
  if (rest.length === 0)
    return `<p>${escapeHtml(first).replace(/https?:\/\/\S+$/, '<a href="$&">$&</a>')}</p>`
  return `<p><strong>${escapeHtml(first)}</strong><br>${rest.map(escapeHtml).join('<br>')}</p>`
}

function render({ name }: ShopProfile, subject: string, paragraphs: readonly Paragraph[]): AlertMail {
  const short = subject.length > subjectLengthMax ? `${subject.slice(0, subjectLengthMax)}…` : subject
  return {
    senderName: toOneLine(name),
    subject: toOneLine(`[${name}] ${short}`).toWellFormed(),
    text: `${paragraphs.map((lines) => lines.join('\n')).join('\n\n')}\n`,
    html: `<!doctype html><html lang="en"><body>${paragraphs.map(toHtml).join('')}</body></html>`,
    attachments: [],
  }
}

function describeFooter({ url }: ShopProfile): Paragraph[] {
  return [
    [`To see the current state, run souk status on a host, or open ${url}/cluster`],
    [`To choose who gets these emails, open ${url}/admin/alerts`],
  ]
}

/**
 * Groups alerts by their sentence. A health issue that concerns several nodes produces one alert per node,
 * all with the same sentence.
 */
function groupBySentence<Item extends Alert>(alerts: readonly Item[]): (readonly [Item, ...Item[]])[] {
  return [...Map.groupBy(alerts, ({ sentence }) => sentence).values()] as [Item, ...Item[]][]
}

/**
 * Returns the first sentence of an alert, which names the trouble. Later sentences describe consequences,
 * which may no longer be true.
 */
function toHeadline({ sentence }: Alert): string {
  return sentence.split(/\.(?: |$)/)[0]!
}

/**
 * Returns the headline of a health issue that has ended. If the issue has ended only on some nodes, appends
 * their names, as in "(over for n2)".
 */
function describeEnded(same: readonly [Alert, ...Alert[]], { open }: Notice): string {
  const [family, node] = same[0].key.split(' ')
  const isPartial = node !== undefined && open.some(({ key }) => key.startsWith(`${family} `))
  const nodes = same.map(({ key }) => key.split(' ')[1]).join(', ')
  return `${toHeadline(same[0])}${isPartial ? ` (over for ${nodes})` : ''}`
}

function describeSubject(notice: Notice): string {
  const open = groupBySentence(notice.open)
  const ended = groupBySentence(notice.ended)
  const more = (count: number): string => (count > 1 ? ` (and ${count - 1} more)` : '')
  const started = open.find((same) => same.some(({ isNew }) => isNew))
  if (started !== undefined) return `Alert: ${toHeadline(started[0])}${more(open.length)}`
  if (ended[0] === undefined) return `Reminder: ${toHeadline(notice.open[0]!)}${more(open.length)}`
  const label = open.length === 0 ? 'Resolved' : 'Partly resolved'
  return `${label}: ${describeEnded(ended[0], notice)}${more(ended.length)}`
}

/** Renders the subject and body of an alert, reminder or resolution email. */
export function renderNotice(notice: Notice, shop: ShopProfile): AlertMail {
  const open = groupBySentence(notice.open).map((same): Paragraph => {
    const [{ key, sentence, remedy, seenBy }] = same
    const sinceMs = Math.min(...same.map(({ sinceMs }) => sinceMs))
    return [
      sentence,
      `What to do: ${remedy ?? `Read the log of ${seenBy}.`}`,
      ...(key === waitingKey ? [partitionAdvice(seenBy)] : []),
      `Since ${formatMinute(sinceMs)} (${formatDuration(notice.atMs - sinceMs)}), as ${seenBy} sees it.`,
    ]
  })
  const ended = groupBySentence(notice.ended).map((same): Paragraph => {
    const [{ sinceMs, untilMs, seenBy }] = same
    const duration = formatDuration(Math.max(0, untilMs - sinceMs))
    return [
      `Resolved: ${describeEnded(same, notice)}.`,
      `It lasted from ${formatMinute(sinceMs)} to ${formatMinute(untilMs)} (${duration}), ` +
        `as ${seenBy} saw it.`,
    ]
  })
  const closing =
    open.length === 0
      ? 'What to do: nothing, if you know the cause. Otherwise souk events and the logs show what happened.'
      : 'You get a reminder every day, and an email when it is over.'
  const opening =
    open.length === 0 ? `${shop.name} has no open alert any more.` : `${shop.name} needs your attention.`
  return render(shop, describeSubject(notice), [
    [opening],
    ...open,
    ...ended,
    [closing],
    ...describeFooter(shop),
  ])
}

/** Renders the test alert. `afterMs` is `--alert-after`. */
export function renderTest(shop: ShopProfile, node: string, afterMs: number): AlertMail {
  return render(shop, 'Test alert', [
    [`This is a test, sent by ${node}. You need to do nothing.`],
    [
      `When ${shop.name} has had a trouble for ${formatDuration(afterMs)}, ` +
        'such as a dead host or a failing backup, ' +
        'you get an email like this one that says what to do. A reminder follows ' +
        'every day, and an email when it is over.',
    ],
    ['If this email is in your spam folder, mark it as wanted.'],
    ...describeFooter(shop),
  ])
}

/**
 * Renders the email that a running node sends when it stops because another cluster has taken over the shop.
 */
export function renderRetirement(shop: ShopProfile, node: string, reason: string): AlertMail {
  return render(shop, `${node} has stopped for good, because another host has the shop`, [
    [`${node} was running ${shop.name}, and has stopped for good.`, `The reason: ${reason}`],
    ['If nobody meant to do that, act now: shoppers who reach the stopped hosts can’t order.'],
    [`Check that the shop responds, and has the newest orders: ${shop.url}`],
  ])
}
