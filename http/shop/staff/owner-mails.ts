/** The emails that notify all owners of a sensitive change, such as a new API key. */

import { defineService, type AppRequest } from '#http/core/context.ts'
import type { SensitiveChange } from '#http/core/routes/sensitive.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Block } from '#http/core/ui/mail/content.ts'
import { actorKinds, label, nouns, subjects, verbs } from '#http/shop/audit/labels.ts'
import type { Person } from '#node/shop/staff/person.ts'
import type { Audited } from '#util/audit.ts'
import { truncate } from '#util/unicode.ts'
import { send } from './links.ts'

/**
 * The maximum number of notifications that can be queued on one node. Further notifications are dropped, with
 * a warning in the log.
 */
const waitingMax = 1_000
/** The most lines of an email. The audit log has the rest. */
const linesMax = 100
const lineLengthMax = 2_500

const getOutbox = defineService(() => ({ waiting: 0, last: Promise.resolve() }))

/**
 * Emails `lines` to all owners, in the background. It also emails the owners in `peopleBefore`, the staff
 * list before the change, so that an owner who was just removed is notified too. `by` names who made the
 * change. A failure is only logged.
 */
export function notifyOwners(
  { shop, context }: AppRequest,
  by: string,
  lines: readonly string[],
  peopleBefore: readonly Person[] = [],
): void {
  if (!shop.node.mail.isConfigured())
    return shop.logger.info({ by }, 'skipped notifying the owners: email is not configured on this node')
  const outbox = getOutbox(shop)
  if (outbox.waiting >= waitingMax)
    return shop.logger.warn({ by }, 'skipped notifying the owners: too many emails are queued')
  const people = [...peopleBefore, ...shop.people.list()]
  const owners = people.filter(({ role, joinedAt }) => role === 'owner' && joinedAt !== null)
  const values = { shop: shop.branding.brand.name, name: by, address: shop.clientIps.of(context) }
  const advice = t(
    'If you didn’t expect this, open the admin now. Check the audit log, the staff, their sessions and the API keys.',
  )
  const shown = (lines.length > linesMax ? [...lines.slice(0, linesMax), '…'] : lines).map((line) =>
    line.length > lineLengthMax ? `${truncate(line, lineLengthMax)}…` : line,
  )
  const content = {
    subject: t('Security notice for {shop}', values),
    intro: t('{name} did the following, from the IP address {address}.', values),
    blocks: [...shown, advice].map((text): Block => ({ kind: 'paragraph', text })),
  }
  outbox.waiting += 1
  outbox.last = outbox.last
    .then(async () => {
      for (const owner of new Map(owners.map((owner) => [owner.id, owner])).values())
        await send(shop, owner, content)
    })
    .catch((error: unknown) => shop.logger.error({ err: error }, 'failed to email the owners about a change'))
    .finally(() => (outbox.waiting -= 1))
}

function describe({ action, subject, changes }: Audited): string[] {
  const [noun = '', verb = ''] = action.split('.')
  const name = noun === 'setting' ? label(subjects, subject) : subject
  const fields = changes.map(({ field, before, after }) =>
    before === null && after === null ? field : `${field}: ${before ?? '–'} → ${after ?? '–'}`,
  )
  return [`${label(nouns, noun)} ${name}: ${label(verbs, verb)}`, ...fields]
}

/**
 * Notifies the owners of a sensitive change. The email lists the change's audit log entries, or the
 * request's method and path if there are none.
 */
export function reportChange(change: SensitiveChange): void {
  const { context, staff, entries, peopleBefore } = change
  const by = staff.kind === 'person' ? staff.name : `${staff.name} (${label(actorKinds, staff.kind)})`
  const lines = entries.length > 0 ? entries.flatMap(describe) : [`${context.req.method} ${context.req.path}`]
  notifyOwners(change, by, lines, peopleBefore)
}
