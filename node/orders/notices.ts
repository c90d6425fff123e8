/** Every member learns what was decided of orders and settles the carts that it holds, also when the home has died. */
import { z } from 'zod'
import { outcomeOf } from './freezing.ts'
import { batches } from '../kit/batches.ts'
import { isFault } from '../kit/faults.ts'
import { tagSchema } from '../kit/id-schemas.ts'
import type { LogIndex, Tag } from '../kit/ids.ts'
import { NoticeFeed, pageEnd } from '../log/notices.ts'
import { frameSizeBytesMax } from '../network/frames.ts'
import type { PeerResponseOf } from '../network/messages.ts'
import type { SoldNotice } from './order.ts'
import type { OrderContext } from './context.ts'
import type { CartService } from '../carts/carts.ts'
import type { Sale } from '../carts/sold-entries.ts'
import type { GroupCommit } from '../sqlite/group-commit.ts'

const noticesPerPageMax = 500
/** Tags in one message. An order has up to 5,000. */
const pageSizeBytesMax = frameSizeBytesMax / 4
/** Orders in one response to `sold-entries`. A cart that has missed more learns of the rest from the notices. */
const salesMax = 10

type Page = PeerResponseOf<'sold-since'>

export class SoldNotices {
  readonly #context: OrderContext
  readonly #carts: Pick<CartService, 'settle'>
  readonly #commit: Pick<GroupCommit, 'writeLater'>
  readonly #noticed: (notices: readonly SoldNotice[]) => void
  readonly #feed: NoticeFeed<Page>

  /** Calls `noticed` when the carts are settled. */
  constructor(
    context: OrderContext,
    carts: Pick<CartService, 'settle'>,
    commit: Pick<GroupCommit, 'writeLater'>,
    noticed: (notices: readonly SoldNotice[]) => void,
  ) {
    this.#context = context
    this.#carts = carts
    this.#commit = commit
    this.#noticed = noticed
    context.peers.answer({
      'sold-since': async (_from, { afterIndex, limit }) => this.#ownPage(afterIndex, limit),
    })
    context.log.answer('sold-entries', z.object({ tags: z.array(tagSchema) }), ({ tags }) =>
      this.#findSales(tags),
    )
    this.#feed = new NoticeFeed<Page>(context, {
      title: 'sold notices',
      watermark: () => context.stores.local.carts.soldWatermark(),
      ownPage: (afterIndex) => this.#ownPage(afterIndex, noticesPerPageMax),
      ask: (member, afterIndex, options) =>
        context.peers.ask(member, { kind: 'sold-since', afterIndex, limit: noticesPerPageMax }, options),
      take: (page) => this.#take(page),
    })
    context.replication.register('order-outcomes', this.#feed)
  }

  /** The primary announced that orders were decided through this index. */
  noticeOrders(ordersIndex: LogIndex): void {
    this.#feed.heardOf(ordersIndex)
  }

  #findSales(tags: readonly Tag[]): Sale[] {
    const { orders } = this.#context.stores.shop
    const sellers = new Set(tags.flatMap((tag) => orders.soldTo(tag) ?? []))
    return [...sellers].slice(0, salesMax).map((order) => ({ order, tags: orders.tagsOf(order) }))
  }

  async #take({ items, throughIndex }: Page): Promise<void> {
    await Promise.all(items.map((notice) => this.#settle(notice)))
    if (this.#context.clock.isStopped) return
    this.#noticed(items as SoldNotice[])
    // In the transaction of the carts that were settled for this page, or in a later one.
    await this.#commit.writeLater(() => this.#context.stores.local.carts.setSoldWatermark(throughIndex))
  }

  /** A cart that can't be read, or has no room, must not keep the others from hearing of later orders. */
  async #settle(notice: Page['items'][number]): Promise<void> {
    const { user, order, tags } = notice
    try {
      await this.#carts.settle(user, order, outcomeOf(notice, tags))
    } catch (error) {
      if (!isFault(error)) throw error
      const { code, message: reason } = error
      this.#context.logger.error({ order, code, reason }, 'a cart can not take in an order')
    }
  }

  #ownPage(afterIndex: LogIndex, limit: number): Page {
    const { shop } = this.#context.stores
    const newest = shop.orders.newestIndex()
    const rows = shop.orders.soldSince(afterIndex, limit)
    const bounds = { countMax: limit, sizeBytesMax: pageSizeBytesMax }
    const [items = []] = batches(rows, bounds, ({ tags }) => tags.join().length)
    const isWhole = items.length === rows.length
    return { items, throughIndex: pageEnd(newest, [{ rows: items, limit: isWhole ? limit : items.length }]) }
  }
}
