import { toOrderOutcome } from './checkout.ts'
import { batches } from '../../util/batches.ts'
import { isSoukError } from '../../util/errors.ts'
import type { LogIndex, Tag } from '../../util/ids.ts'
import { ChangePuller, pageEnd } from '../../core/log/change-puller.ts'
import { frameSizeBytesMax } from '../../core/network/frames.ts'
import type { ResponseOf } from '../../core/network/messages.ts'
import type { OrderUpdate } from './order.ts'
import type { OrderContext } from './context.ts'
import type { CartService } from '../carts/carts.ts'
import type { Sale } from '../carts/sold-entries.ts'
import type { GroupCommit } from '../../core/sqlite/group-commit.ts'
import { orderOutcomesRpc } from './messages.ts'
import { salesQuery } from '../carts/sold-entries.ts'

const noticesPerPageMax = 500
/** Limits the tags in one page; a single order can have 5,000. */
const pageSizeBytesMax = frameSizeBytesMax / 4
/** Most orders in a response to `sold-entries`. The puller delivers the rest later. */
const salesMax = 10

type Page = ResponseOf<typeof orderOutcomesRpc>

/** Pulls order outcomes and applies them to the local carts. Every member does so, independently of the home server. */
export class OrderOutcomePuller {
  readonly #context: OrderContext
  readonly #carts: CartService
  readonly #commit: Pick<GroupCommit, 'writeLater'>
  readonly #onApplied: (notices: readonly OrderUpdate[]) => void
  readonly #puller: ChangePuller<Page>

  /** Calls `onApplied` for each page after its outcomes are in the carts. */
  constructor(
    context: OrderContext,
    carts: CartService,
    commit: Pick<GroupCommit, 'writeLater'>,
    onApplied: (notices: readonly OrderUpdate[]) => void,
  ) {
    this.#context = context
    this.#carts = carts
    this.#commit = commit
    this.#onApplied = onApplied
    context.rpc.handle(orderOutcomesRpc, async (_from, { afterIndex, limit }) =>
      this.#readPage(afterIndex, limit),
    )
    context.log.handleQuery(salesQuery, ({ tags }) => this.#findSales(tags))
    this.#puller = new ChangePuller<Page>(context, {
      title: 'sold notices',
      watermark: () => context.stores.local.carts.soldWatermark(),
      localPage: (afterIndex) => this.#readPage(afterIndex, noticesPerPageMax),
      fetchPage: (member, afterIndex, options) =>
        context.rpc.request(member, orderOutcomesRpc, { afterIndex, limit: noticesPerPageMax }, options),
      storePage: (page) => this.#applyPage(page),
    })
    context.replication.register(
      { kind: 'order-outcomes', label: 'order outcomes', handOff: 'log' },
      this.#puller,
    )
  }

  /** Starts pulling if this node is behind the announced index of the latest order change. */
  catchUpTo(ordersIndex: LogIndex): void {
    this.#puller.pullThrough(ordersIndex)
  }

  #findSales(tags: readonly Tag[]): Sale[] {
    const { orders } = this.#context.stores.shop
    const sellers = new Set(tags.flatMap((tag) => orders.soldTo(tag) ?? []))
    return [...sellers].slice(0, salesMax).map((order) => ({ order, tags: orders.getSoldTags(order) }))
  }

  async #applyPage({ items, throughIndex }: Page): Promise<void> {
    await Promise.all(items.map((notice) => this.#applyOutcome(notice)))
    if (this.#context.clock.isStopped) return
    this.#onApplied(items as OrderUpdate[])
    // The watermark commits with or after the cart writes of this page, never before them.
    await this.#commit.writeLater(() => this.#context.stores.local.carts.setSoldWatermark(throughIndex))
  }

  /** Logs and skips a corrupt or full cart, so that it can't block later outcomes. */
  async #applyOutcome(notice: Page['items'][number]): Promise<void> {
    const { user, order, tags } = notice
    try {
      await this.#carts.applyOrderOutcome(user, order, toOrderOutcome(notice, tags))
    } catch (error) {
      if (!isSoukError(error)) throw error
      const { code, message: reason } = error
      this.#context.logger.error({ order, code, reason }, 'a cart can not take in an order')
    }
  }

  #readPage(afterIndex: LogIndex, limit: number): Page {
    const { shop } = this.#context.stores
    const newest = shop.orders.newestIndex()
    const rows = shop.orders.updatesSince(afterIndex, limit)
    const limits = { countMax: limit, sizeBytesMax: pageSizeBytesMax }
    const [items = []] = batches(rows, limits, ({ tags }) => tags.join().length)
    const isWhole = items.length === rows.length
    return { items, throughIndex: pageEnd(newest, [{ rows: items, limit: isWhole ? limit : items.length }]) }
  }
}
