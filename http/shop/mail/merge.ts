/**
 * Merges the customer's emails about one action, such as an edit, into one email with all its documents.
 * See "One email for each action" in README.md.
 */

import type { AppContext } from '#http/core/context.ts'
import { paragraph, section, type Block, type MailDraft, type MailRule } from '#http/core/ui/mail/content.ts'
import type { Audience, ShopEvent } from '#node/api.ts'
import { descending } from '#util/comparators.ts'
import { dayMs } from '#util/durations.ts'

/**
 * The types of events, from the least to the most important. The most important event of an action sends the
 * email, from that event's queue. A type that is not listed, such as `order.paid`, ranks lowest.
 */
const ranking = [
  'invoice.issued',
  'order.refunded',
  'order.credited',
  'order.edited',
  'order.voided',
  'order.payment-voided',
  'order.payment-requested',
  'order.reopened',
  'order.partially-shipped',
  'order.shipped',
  'order.cancelled',
  'order.placed',
]

/**
 * Adapts a block to a later section of an email. Only the first section keeps its button and its QR code, so
 * that the customer can't scan the code for the wrong order.
 */
function demote(block: Block): Block | [] {
  if (block.kind === 'panel') return { ...block, blocks: block.blocks.flatMap(demote) }
  if (block.kind === 'button') return { ...block, kind: 'link' }
  return block.kind === 'image' ? [] : block
}

/**
 * Joins drafts into one, or returns null if there are none. The first draft without documents gives the
 * subject. Each other draft becomes a section, or only a sentence if it announces a document.
 */
function join(drafts: readonly MailDraft[]): MailDraft | null {
  const [first, ...others] = drafts.toSorted(descending(({ documents }) => Number(!documents)))
  if (first === undefined) return null
  const added = others.flatMap(({ subject, intro, blocks, documents }) =>
    documents ? paragraph(intro) : section(subject, [...paragraph(intro), ...blocks.flatMap(demote)]),
  )
  const documents = drafts.flatMap((draft) => draft.documents ?? [])
  return { ...first, blocks: [...first.blocks, ...added], ...(documents.length > 0 && { documents }) }
}

/**
 * Leaves out the drafts whose PDF has failed in an earlier attempt. Otherwise the customer would never get the
 * rest of the email, and the order's later emails would wait behind it. No later email has the omitted PDF,
 * so it is reported under a name of its own, which a successful download of that PDF does not clear.
 */
function omitFailedDocuments({ node }: AppContext, event: ShopEvent, drafts: MailDraft[]): MailDraft[] {
  const hasFailed = ({ documents = [] }: MailDraft): boolean =>
    documents.some(({ filename }) => node.failedItems.isFailing(filename, dayMs))
  // The event of a document delays no other email. So if nothing else is left to send, retry the email as it is.
  if (event.type === 'invoice.issued' && drafts.every(hasFailed)) return drafts
  for (const { filename } of drafts.filter(hasFailed).flatMap(({ documents = [] }) => documents))
    node.failedItems.report(`email attachment: ${filename}`, 'the PDF has failed, so it is not emailed')
  return drafts.filter((draft) => !hasFailed(draft))
}

/**
 * Drafts an audience's email about an event. Returns null if the event has no email, or if another event of
 * the same action sends the email.
 * @throws SoukError `no-primary` if the action's events can't be read. The email is then retried.
 */
export async function draftMail(
  shop: AppContext,
  rules: readonly MailRule[],
  event: ShopEvent,
  audience: Audience,
  purpose?: string,
) {
  const findRule = ({ type }: Pick<ShopEvent, 'type'>) =>
    rules.find(({ on, to }) => on === type && to === audience)
  const draft = (one: ShopEvent) => findRule(one)?.draft(shop, one, purpose)
  if (audience === 'merchant' || event.batch === undefined) return await draft(event)
  // Choose the event that sends the email by its type alone, which never changes. A choice that depended on
  // the drafts could differ between two attempts, and each event could then leave the email to the other.
  const ranked = event.batch
    .filter(findRule)
    .toReversed()
    .sort(descending(({ type }) => ranking.indexOf(type)))
  // Don't merge a payment's receipt with its invoice. Every order has these two, and PDFs wait in a queue of
  // their own. When many orders arrive at once, the receipt would wait behind those PDFs.
  if (ranked[0]?.type === 'invoice.issued' && ranked.at(-1)?.type === 'order.paid') return await draft(event)
  if (ranked[0]?.number !== event.number) return null
  const drafts = await Array.fromAsync(ranked, async ({ number }) => {
    if (number === event.number) return await draft(event)
    const { events } = await shop.node.feed.read({ after: number - 1, types: [], limit: 1 })
    return await draft(events[0]!)
  })
  const addressed = drafts.flatMap((one) => (one?.customer ? one : []))
  // Leave out the parts that are out of date, unless the whole email is.
  const current = addressed.filter(({ isObsolete }) => !isObsolete)
  return join(omitFailedDocuments(shop, event, current.length > 0 ? current : addressed))
}
