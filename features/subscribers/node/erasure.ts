/** Deletes a person's mailing list entry when their personal data is erased. */

import { z } from 'zod'
import { command, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import type { OrderId } from '#util/ids.ts'
import { subscriberIdSchema } from './subscriber.ts'
import type { SubscriberRows } from './subscribers-table.ts'
import { findQuery } from './subscribers.ts'

/**
 * Erases a subscriber's personal data. The erasure is recorded so that it is repeated if an older backup is
 * restored. That record has no field for subscribers, so the subscriber's id goes into its `orders` list.
 */
export const eraseSubscriber = command('subscriber.erase', {
  level: 1,
  body: z.object({ id: subscriberIdSchema }),
  apply({ subscribers, erasures }: SubscriberRows, { id }, { index }) {
    subscribers.delete(id, 'subscriber.deleted')
    erasures.append({ index, orders: [id] })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'subscribers'),
})

/**
 * The hook through which erasing a person's data finds and deletes their mailing list entry. An address has
 * at most one entry, so `findIds` returns at most one id.
 */
export const personalData: PersonalData<Pick<SubscriberRows, 'subscribers'>, OrderId> = {
  isErasedWithAccount: true,
  async findIds(log, emailKey, afterId) {
    const found = afterId === '' ? await log.query(findQuery, { emailKey }) : null
    return found ? [found.id] : []
  },
  erase: (log, [id]) => log.submit(eraseSubscriber, { id: id! }),
  eraseRestored: ({ subscribers }, ids) => ids.forEach((id) => subscribers.delete(id, null)),
}
