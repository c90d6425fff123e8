/** Keeps a restored or recovered shop from acting on data that may be out of date. */

import { CartDocument } from '#crdt/cart.ts'
import type { ShopStores } from '#node/modules.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { beginReview } from '#node/shop/orders/review/apply-review.ts'
import type { OrderId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'

function* listPendingOrders({ carts, outbox }: ShopStores['local']): Generator<OrderId> {
  for (const { order } of outbox.all()) yield order
  for (const user of carts.unfinished()) {
    const { state, edits } = carts.content(user)!
    for (const { id } of CartDocument.load(state, { clientId: 0, edits }).pendingIntents()) yield id
  }
}

/**
 * Keeps a restored shop from repeating what the original shop may have done since the backup. It marks the
 * orders for review by staff, and discards the e-mails that were waiting to be sent. Staff can still send
 * each e-mail, with its original Message-ID. The node must be stopped. Idempotent.
 */
export function holdOldOrders({ shop, local }: Pick<ShopStores, 'shop' | 'local'>): void {
  shop.transaction(() => {
    beginReview(shop, listPendingOrders(local))
    shop.payments.beginCatchUp(shop.orders.newestIndex())
    const stored = shop.settings.get(mailRunSetting.name)
    const run = mailRunSetting.schema.safeParse(tryParseJson(stored?.json ?? 'null')).data
    if (!stored || !run) return
    shop.settings.put({ ...stored, json: JSON.stringify({ ...run, after: shop.events.newest() }) })
    shop.mail.clear()
  })
}
