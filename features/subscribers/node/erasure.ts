/** Deletes a person's mailing list entry when their personal data is erased. */

import { z } from 'zod'
import { command, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import type { OrderId } from '#util/ids.ts'
import { subscriberIdSchema } from './subscriber.ts'
import type { SubscriberRows } from './subscribers-table.ts'
import { findQuery } from './subscribers.ts'

/**
 * Erases a subscriber. The subscriber's id is recorded in the erasure's list of order ids, so that the
 * erasure is repeated if an older backup is restored.
 */
export const eraseSubscriber = command('subscriber.erase', {
  level: 1,
  body: z.object({ id: subscriberIdSchema }),
  apply({ subscribers, erasures }: SubscriberRows, { id }, { index }) {
    subscribers.delete(id, 'subscriber.deleted')
    erasures.append({ index, guests: [], orders: [id] })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'subscribers'),
})

/** The module's hook for erasures. An address has at most one subscriber, so there is one page with one id. */
export const personalData: PersonalData<Pick<SubscriberRows, 'subscribers'>, OrderId> = {
  isErasedWithAccount: true,
  async findIds(log, emailKey, afterId) {
    const found = afterId === '' ? await log.query(findQuery, { emailKey }) : null
    return found === null ? [] : [found.id]
  },
  erase: (log, [id]) => log.submit(eraseSubscriber, { id: id! }),
  eraseRestored: ({ subscribers }, id) => subscribers.delete(id, null),
}
