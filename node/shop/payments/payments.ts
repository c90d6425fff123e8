import { sumBy } from 'es-toolkit/math'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import type { Purchase } from '#node/shop/orders/payment-methods.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { ascending } from '#util/comparators.ts'
import {
  ignoreExpected,
  isSoukError,
  conflict,
  forbidden,
  requireFound,
  rethrowUnexpected,
} from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { trackValue } from '#util/read-set.ts'
import { overloaded, repeatingTask } from '#util/timing.ts'
import { readBacklog } from './backlog.ts'
import type { OtherMethod } from './choice.ts'
import { chooseMethod } from './choose-method.ts'
import type { GatewayClient } from './client.ts'
import { abandonSession, settleUnmatched } from './commands.ts'
import { startFeeds } from './feed.ts'
import type { GatewayDefinition, Webhook } from './gateway.ts'
import { linkToPayment } from './guard.ts'
import { backlogQuery, connectionRpc, orderStateQuery, type OrderState } from './messages.ts'
import {
  isCurrent,
  type GatewayStatus,
  type NodeGateways,
  type PaymentRecord,
  type Session,
} from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { Poller } from './poller.ts'
import { Reconciler, toSessionKey, type CheckoutPage } from './reconciler.ts'
import { watchRemovedGateways } from './removed.ts'
import { startScanner } from './scanner.ts'

/**
 * The maximum number of rounds of `startCheckout`. A round can be spent on ending an old session, or be lost
 * to a concurrent request.
 */
const roundsMax = 4
/**
 * Viewing an order's page makes a node ask the provider about the order's payment. This is the minimum time
 * between two such calls for one order.
 */
const refreshIntervalMs = 3_000
/**
 * The minimum time between such calls for any orders, so that visitors can't use up a provider's rate limit.
 */
const refreshGapMs = 100
const refreshedMax = 10_000
const statusTimeoutMs = 300
/** How soon new secrets are checked. */
const verifyIntervalMs = 1_000

/**
 * Returns whether an existing payment session can be reused for this visitor. The session must be at the
 * chosen gateway.
 *
 * If the visitor may see the shipping address (`recipient` is set), the session must have been created with
 * it, or the payment would lack the address. If not, the session must be without it, or the provider's page
 * could reveal the address to a stranger.
 */
function isReusable(session: Session, { recipient }: CheckoutPage, gateway: string): boolean {
  const hasAddress = session.addressIndex !== undefined || session.isAddressRefused === true
  return session.gateway === gateway && hasAddress === (recipient !== null)
}

/** Takes payments through this node's gateways. */
export class GatewayService {
  readonly #context: PaymentContext
  readonly #reconcilers: readonly Reconciler[]
  readonly #refreshedMs = new LruMap<OrderId, number>(refreshedMax)
  readonly #brandReaders = new Map<string, () => string>()
  #nextRefreshMs = -Infinity

  constructor(context: PaymentContext, clients: readonly GatewayClient[]) {
    this.#context = context
    this.#reconcilers = clients.map((client) => new Reconciler(context, client))
    const { clusterTime, fence, log, metrics, rpc, shop } = context
    log.handleQuery(orderStateQuery, (key) => {
      const id = 'order' in key ? key.order : shop.payments.findOrder(key.gateway, key.payment)
      const order = id === null ? null : shop.orders.get(id)
      if (order === null || order.number === null) return null
      const isOverdue = shop.deadlines.hasPassed(order.id, clusterTime.calendarMs())
      return { order: omitPersonalData(order), record: shop.payments.get(order.id), isOverdue }
    })
    log.handleQuery(backlogQuery, () => readBacklog(shop))
    rpc.handle(connectionRpc, async () => this.#describeNode())
    metrics.collect(({ gauge }) => {
      const open = shop.payments.countOpen()
      const lacking = fence.isCopy() ? [] : open.filter(({ gateway }) => !this.get(gateway))
      gauge(
        'payment_open_orders',
        'Orders with an open session or refund at a payment provider, on voters.',
        sumBy(open, ({ count }) => count),
      )
      gauge(
        'payment_problems',
        'Kinds of requests to payment providers that fail, and missing gateways that have open orders.',
        sumBy(this.#clients, (client) => client.countProblems()) + lacking.length,
      )
    })
  }

  /**
   * The reconcilers of the gateways in use. A copy of the shop, such as a test restore, uses none, because
   * its gateways hold the live shop's payments.
   */
  get #active(): readonly Reconciler[] {
    return this.#reconcilers.length === 0 || this.#context.fence.isCopy() ? [] : this.#reconcilers
  }

  get #clients(): GatewayClient[] {
    return this.#active.map(({ client }) => client)
  }

  #find(gateway: string): Reconciler | undefined {
    return this.#active.find(({ client }) => client.id === gateway)
  }

  #require(gateway: string): Reconciler {
    return requireFound(this.#find(gateway), 'this node has no such payment gateway')
  }

  start(): void {
    for (const reconciler of this.#active) {
      const events = startFeeds(this.#context, reconciler)
      new Poller(this.#context, reconciler, events).start()
      startScanner(this.#context, reconciler)
      const verify = () => reconciler.client.checkIfDue()
      repeatingTask(this.#context, verifyIntervalMs, verify, 'failed to check the secrets of a gateway')
    }
    watchRemovedGateways(this.#context, (gateway) => this.#find(gateway) !== undefined)
  }

  /** Returns this node's gateways. A copy of the shop, such as a test restore, has none. */
  list(): GatewayDefinition[] {
    return this.#clients.map((client) => client.definition)
  }

  get(gateway: string): GatewayDefinition | undefined {
    return this.#find(gateway)?.client.definition
  }

  /** Returns the gateways that shoppers are offered, for a total and a currency if they are given. */
  listOffered(purchase?: Purchase): GatewayDefinition[] {
    return this.#clients.filter((client) => client.isOffered(purchase)).map(({ definition }) => definition)
  }

  /**
   * Returns the brands of the gateways that are offered in a currency. A cached page may call this, because the
   * read is tracked, and a change invalidates the page.
   */
  listBrands(currency: string): string[] {
    const read = this.#brandReaders.getOrInsertComputed(currency, () =>
      trackValue(() =>
        this.listOffered({ currency })
          .flatMap(({ brands }) => brands)
          .join('\n'),
      ),
    )
    return [...new Set(read().split('\n'))].filter((line) => line !== '')
  }

  /** Returns the gateways that are in test mode, where payments move no real money. */
  listInTestMode(): GatewayDefinition[] {
    return this.#clients.filter(({ gateway }) => !gateway.traits.isLive).map(({ definition }) => definition)
  }

  /**
   * Returns the URL of a payment in its provider's dashboard, or null. The default mode is the current one.
   */
  linkToPayment(gateway: string, payment: string, isLive?: boolean): string | null {
    const client = this.#find(gateway)?.client
    return client ? linkToPayment(client.definition, payment, isLive ?? client.gateway.traits.isLive) : null
  }

  async #read(order: OrderId): Promise<OrderState | null> {
    return await this.#context.log.query(orderStateQuery, { order })
  }

  /**
   * Returns the URL of the provider's page on which the shopper pays for an order. The session is committed
   * to the log before its URL is returned. A session at another gateway is ended first. Returns null if
   * nothing is due, or if a payment is in progress and needs no action by the shopper.
   * @param admit Called if the order needs a new session, before anything changes. It throws to refuse the
   * session, and may be called again in the same request.
   * @throws `overloaded` or `conflict` with `failure` if the gateway fails; `conflict` after the deadline;
   * `forbidden` if the visitor may not see the order's voucher; `not-found`, `no-primary`
   */
  async startCheckout(
    id: OrderId,
    page: CheckoutPage,
    gateway: string,
    admit?: () => void,
  ): Promise<string | null> {
    const reconciler = this.#require(gateway)
    let checked: Session | undefined
    for (let round = 0; round < roundsMax; round += 1) {
      const state = requireFound(await this.#read(id), 'there is no such order')
      if (getAmountToPay(state.order) === 0 || state.order.paymentMethod === 'on-delivery') return null
      const current = state.record.sessions.findLast(isCurrent)
      if (current === undefined && state.isOverdue) throw conflict('the time to pay has passed')
      if (current !== undefined && current.id === checked?.id && current.turn === checked.turn) return null
      checked = current
      const owner = current?.turn === 'shopper' ? this.#find(current.gateway) : undefined
      // Show a pending voucher (instructions to pay, for example in a store) only to the customer, and not to
      // anybody who has a payment link. It can contain the name, the address and the tax number that the
      // payer typed.
      if (owner !== undefined && page.isPublic)
        throw forbidden('only the customer may see the payment instructions')
      const isReplaced = current !== undefined && owner === undefined && !isReusable(current, page, gateway)
      if (current === undefined || isReplaced) admit?.()
      if (isReplaced) {
        await this.#leave(state, current)
        continue
      }
      const url = await (current
        ? (owner ?? reconciler).checkSession(state, current)
        : reconciler.openSession(state, page))
      if (url !== null) return url
    }
    throw overloaded('the order’s payment changed repeatedly during this request; try again')
  }

  /**
   * Switches an order to a method without a gateway, for its shopper. Idempotent.
   * @throws `conflict` unless `maySwitchTo` allows it, or after the deadline; `no-primary`, `outcome-unknown`
   */
  async chooseMethod(order: OrderId, paymentMethod: OtherMethod): Promise<void> {
    await this.#context.log.submit(chooseMethod, { order, paymentMethod })
    // End the open session at once if the order can no longer be paid online.
    this.refresh(order)
  }

  /**
   * Ends a session so that another can be opened. If its gateway fails or was removed, the session is only
   * marked as abandoned, so that the shopper can still pay.
   */
  async #leave(state: OrderState, session: Session): Promise<void> {
    const reconciler = this.#find(session.gateway)
    try {
      await reconciler?.checkSession(state, session, true)
      if (reconciler !== undefined) return
    } catch (error) {
      // Ignore the gateway's failure, and abandon the session below. `GatewayClient` has logged the failure,
      // and the primary keeps polling the session.
      rethrowUnexpected(error)
    }
    await this.#context.log.submit(abandonSession, toSessionKey(state.record, session))
  }

  /**
   * Asks the provider about an order's payment session in the background, for example when the shopper has
   * just returned from the provider's page.
   */
  refresh(id: OrderId): void {
    const { clock, logger } = this.#context
    const nowMs = clock.monotonicMs()
    const dueMs = Math.max(this.#nextRefreshMs, (this.#refreshedMs.peek(id) ?? -Infinity) + refreshIntervalMs)
    if (this.#active.length === 0 || nowMs < dueMs) return
    this.#nextRefreshMs = nowMs + refreshGapMs
    this.#refreshedMs.set(id, nowMs)
    const check = async (): Promise<void> => {
      const state = await this.#read(id)
      const session = state?.record.sessions.findLast(
        ({ status, turn }) => status === 'open' || turn === 'shopper',
      )
      if (state !== null && session !== undefined)
        await this.#find(session.gateway)?.checkSession(state, session)
    }
    check().catch((error: unknown) =>
      logger[isSoukError(error) ? 'debug' : 'error'](
        { order: id, reason: String(error) },
        'failed to check a payment',
      ),
    )
  }

  /**
   * Verifies a webhook, asks the provider for the current state of the objects that it refers to, and records
   * that state. If this throws, the provider sends the webhook again.
   * @throws `invalid-request` for a wrong signature, `not-found` without the gateway, `conflict`,
   * `overloaded`, `no-primary`
   */
  async receiveWebhook(gateway: string, webhook: Webhook): Promise<void> {
    const reconciler = this.#require(gateway)
    await reconciler.client.receive(webhook, (notice) => reconciler.handle(notice))
  }

  /**
   * Returns an order's sessions and refunds, or null if there is no such order.
   * @throws `no-primary`
   */
  async find(order: OrderId): Promise<PaymentRecord | null> {
    return (await this.#read(order))?.record ?? null
  }

  /**
   * Takes an unmatched payment off the list. Idempotent.
   * @throws `not-found`, `no-primary`
   */
  async settleUnmatched(payment: string, by: string): Promise<void> {
    await this.#context.log.submit(settleUnmatched, { payment, by })
  }

  #describeNode(): NodeGateways {
    const { log, nodeConfig } = this.#context
    const gateways = this.#clients.map((client) => client.connection())
    return { node: nodeConfig.node, isPrimary: log.isPrimary(), gateways }
  }

  /** Returns the state of the gateways on all nodes. It takes under a second, and calls no provider. */
  async status(): Promise<GatewayStatus> {
    const { log, rpc, failureDetector } = this.#context
    const own = this.#describeNode()
    const options = { timeoutMs: statusTimeoutMs }
    const [backlog, ...others] = await Promise.all([
      log.query(backlogQuery, {}, options).catch(ignoreExpected),
      ...failureDetector.livePeers().map((member) => rpc.tryRequest(member, connectionRpc, {}, options)),
    ])
    const nodes = [own, ...others].filter((node) => node !== null)
    return { nodes: nodes.toSorted(ascending(({ node }) => node)), backlog }
  }
}
