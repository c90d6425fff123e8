/**
 * Checks that every placed order has its confirmation, at its address and under a Message-ID of its own
 * (P22).
 */

import type { MailRecord } from '#test/chaos/provider-records.ts'
import type { Checker } from './violation.ts'

/** Returns a sentence for each confirmation that is missing or wrong. */
export function* compareWithMailbox({ orders, confirmations }: MailRecord): Generator<string> {
  const byNumber = Map.groupBy(confirmations, ({ number }) => number)
  for (const { number, email } of orders) {
    const own = byNumber.get(number) ?? []
    byNumber.delete(number)
    const ids = new Set(own.map(({ messageId }) => messageId))
    if (ids.size === 0) yield `order ${number} has no confirmation`
    if (ids.size > 1) yield `the confirmation of order ${number} has ${ids.size} Message-IDs`
    for (const { to } of own) if (to !== email) yield `order ${number} of ${email} was confirmed to ${to}`
  }
  for (const number of byNumber.keys()) yield `order ${number} was confirmed, and is not placed`
  for (const [id, mails] of Map.groupBy(confirmations, ({ messageId }) => messageId))
    if (new Set(mails.map(({ number }) => number)).size > 1) yield `several orders share the Message-ID ${id}`
}

/** The checker of P22. */
export const mail: Checker = {
  name: 'mail',
  check: (history) =>
    history
      .final('mail')
      .flatMap(({ record, atMs }) =>
        [...compareWithMailbox(record)].map((text) => ({ guarantee: 'P22', text, atMs })),
      ),
}
