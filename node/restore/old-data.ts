/** Keeps a restored or recovered shop from acting on data that may be out of date. */

import { CartDocument } from '#crdt/cart.ts'
import type { OrderIntent } from '#crdt/types.ts'
import type { ShopStores } from '#node/modules.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { beginReview } from '#node/shop/orders/review/apply-review.ts'
import { suspendKeys } from '#node/shop/staff/review.ts'
import type { OrderId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'

type Stores = Pick<ShopStores, 'shop' | 'local'>

function* listPendingIntents({ carts, outbox }: Stores['local']): Generator<OrderIntent> {
  for (const { intent } of outbox.all()) yield intent
  for (const user of carts.unfinished()) {
    const { state, edits } = carts.content(user)!
    yield* CartDocument.load(state, { clientId: 0, edits }).pendingIntents()
  }
}

/**
 * Yields the pending orders that the original shop may have placed. A recovery leaves out the orders that
 * arrived during the hold, because they have been waiting on this disk. A restore leaves out none. A shop on
 * hold writes no backups, so an order in a backup has outlasted its hold, and may have been placed since.
 */
function* listPendingOrders({ shop, local }: Stores): Generator<OrderId> {
  const isRecovery = shop.timelines.current()?.isRecovery === true
  for (const { id, terms } of listPendingIntents(local)) if (!(isRecovery && terms.isFromHold)) yield id
}

/**
 * Keeps a restored shop from repeating what the original shop may have done since the backup. It marks the
 * orders for review by staff, and discards the emails that were waiting to be sent. Staff can still send
 * each email, with its original Message-ID. It also suspends the API keys, some of which the original shop
 * may have revoked. The node must be stopped, and its new timeline must have begun. Idempotent.
 */
export function holdOldData({ shop, local }: Stores): void {
  shop.transaction(() => {
    beginReview(shop, listPendingOrders({ shop, local }))
    suspendKeys(shop)
    shop.payments.beginCatchUp(shop.orders.newestIndex())
    const stored = shop.settings.get(mailRunSetting.name)
    const run = mailRunSetting.schema.safeParse(tryParseJson(stored?.json ?? 'null')).data
    if (!stored || !run) return
    shop.settings.put(mailRunSetting.name, { ...run, after: shop.events.newest() }, stored.revision)
    shop.mail.clear()
  })
}
