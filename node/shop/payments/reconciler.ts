import { parseInstant } from '#node/core/log/outcome.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { omitUndefined, orderIdSchema } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { overloaded } from '#util/timing.ts'
import { mergeRefunds } from './apply-refunds.ts'
import { isWanted, mergeSession } from './apply-session.ts'
import type { GatewayClient } from './client.ts'
import {
  abandonSession,
  giveUpSession,
  permitCapture,
  recordDisputes,
  recordRefunds,
  recordSession,
  recordUnmatched,
  sendRefund,
} from './commands.ts'
import { addUnshown, mergeDisputes, type NamedDispute } from './disputes.ts'
import type { GatewayPayment, NewSession } from './gateway.ts'
import { toKey, type Notice, type RemoteDispute, type RemoteSession } from './guard.ts'
import { orderStateQuery, type OrderState } from './messages.ts'
import {
  findSession,
  isActive,
  isLater,
  isPending,
  listUnsettled,
  toFailure,
  type Dispute,
  type PaymentRecord,
  type Refund,
  type RefundReport,
  type Session,
} from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import { getFailure } from './port.ts'
import { isCapturing, type SessionKey } from './sessions.ts'

/**
 * The details to show on the provider's payment page, and the URLs to which the shopper returns afterward.
 */
export type CheckoutPage = Pick<
  NewSession,
  'title' | 'email' | 'recipient' | 'locale' | 'isLocaleChosen' | 'paidUrl' | 'unpaidUrl'
> & {
  /** The `addressChangeIndex` of the order from which `recipient` was taken. */
  readonly addressChangeIndex?: number | undefined
  /**
   * True if the visitor may see only the order's public view, for example after finding it by its number and
   * email address.
   */
  readonly isPublic?: boolean
}

/** What is known of a session. It has a `currency` if the provider has reported it. */
type SessionState = Omit<RemoteSession, 'shop' | 'order' | 'currency'> &
  Pick<Session, 'addressIndex' | 'isAddressRefused'> & { currency?: string }

/** The longest time for which any provider's payment page stays open. */
export const sessionLifetimeMs = dayMs
/** How often in a row the provider is asked about a payment's disputes while they keep changing. */
const looksMax = 5
/**
 * How long a refund is delayed while the provider fails to list the payment's disputes. After that, the
 * refund is sent anyway.
 */
const disputesWaitMs = 2 * minuteMs

function toExpired({ id, amount, payment }: Session): SessionState {
  return { id, amount, payment, status: 'expired', url: null }
}

function isUndecided({ status }: SessionState): boolean {
  return status === 'open' || status === 'approved'
}

/**
 * Returns whether a provider reports a session in another currency than its order's. That happens if a
 * restore has lost an order, and its shopper's retry places it again in another currency.
 */
function isForeign({ order }: OrderState, { currency = order.currency }: SessionState): boolean {
  return currency !== order.currency
}

/** Returns the key that identifies a session in commands. */
export function toSessionKey({ order }: PaymentRecord, { gateway, id }: Session): SessionKey {
  return { order, gateway, session: id }
}

/** Returns whether a notice about a payment may contain something that the payment record lacks. */
export function isNews({ refunds }: PaymentRecord, notice: Exclude<Notice, { kind: 'session' }>): boolean {
  const change = notice.kind === 'payment' ? notice.change : undefined
  return refunds.every(({ id, status }) => id !== change?.id || isLater(change.status, status))
}

function findNamedDispute(notice: Notice, { order }: OrderState, session: Session): NamedDispute | undefined {
  if (notice.kind !== 'dispute') return undefined
  const { id, payment, amount = session.amount, status, reason, reversals } = notice
  // Ignore the state of a dispute whose amount is in another currency. It then counts as `unclear`.
  if (notice.amount !== undefined && notice.currency !== order.currency)
    return { id, payment, amount: session.amount }
  return { id, payment, amount, ...omitUndefined({ status, reason, reversals }) }
}

/** Returns a dispute to record. It is `unclear` if its amounts are not in the currency of its payment. */
function toBookable(
  { currency, ...dispute }: RemoteDispute,
  { amount }: Session,
  paid: GatewayPayment,
): Dispute {
  const { id, payment, reason } = dispute
  return currency === paid.currency ? dispute : { id, payment, amount, status: 'unclear', reason }
}

/**
 * Returns a payment in the form that a gateway expects. `named` is the id of a dispute that a notice refers
 * to.
 */
function toGatewayPayment({ order, record }: OrderState, session: Session, named?: string): GatewayPayment {
  const id = session.payment!
  const disputes = record.disputes.filter(({ payment }) => payment === id)
  const refunds = record.refunds.filter(({ payment }) => payment === id)
  return {
    id,
    session: session.id,
    currency: order.currency,
    recorded: [...refunds, ...disputes].flatMap((one) => one.id ?? []),
    disputes: [
      ...new Set([...disputes.map((dispute) => dispute.id), ...(named === undefined ? [] : [named])]),
    ],
    reversals: disputes.flatMap(({ reversals = [] }) => reversals),
  }
}

/**
 * Synchronizes an order's payment record with one provider. Every step is idempotent, so any node may run it
 * at any time.
 */
export class Reconciler {
  readonly client: GatewayClient
  readonly #context: PaymentContext

  constructor(context: PaymentContext, client: GatewayClient) {
    this.client = client
    this.#context = context
  }

  /** The id that marks this shop's sessions and idempotency keys. A restore keeps it. */
  get shopId(): string {
    return this.#context.shop.timelines.origin() ?? ''
  }

  async #read(key: { order: OrderId } | { gateway: string; payment: string }): Promise<OrderState | null> {
    return await this.#context.log.query(orderStateQuery, key)
  }

  #isWanted({ order, isOverdue }: OrderState, session: Session): boolean {
    return isWanted(session, order, isOverdue, this.client.currencies.resolve(order.currency))
  }

  #isFromTestMode({ isLive }: Session): boolean {
    return !isLive && this.client.gateway.traits.isLive
  }

  /**
   * Does all pending work for an order: sends and checks its refunds, and checks its active sessions. Only
   * the primary calls it, so that two nodes rarely send the same refund at once.
   */
  async reconcile(order: OrderId): Promise<void> {
    const state = await this.#read({ order })
    if (state === null) return
    const isOwn = ({ gateway }: Session): boolean => gateway === this.client.id
    for (const session of listUnsettled(state.record).filter(isOwn)) await this.#settleRefunds(state, session)
    for (const session of state.record.sessions.filter(isActive).filter(isOwn))
      await this.checkSession(state, session)
  }

  /**
   * Asks the provider about the session or payment that a notice refers to, and records its state. Notices
   * for another shop are ignored.
   */
  async handle(notice: Notice): Promise<void> {
    if (notice.kind === 'session') return await this.#handleSession(notice)
    const state = await this.#read({ gateway: this.client.id, payment: notice.payment })
    if (state === null || !isNews(state.record, notice)) return
    const session = findSession(state.record, notice.payment)!
    await this.#pullAll(state, session, findNamedDispute(notice, state, session))
  }

  /**
   * Asks the provider only about a payment's refunds, which takes fewer requests than also asking about its
   * disputes.
   */
  async checkRefunds(payment: string): Promise<void> {
    const state = await this.#read({ gateway: this.client.id, payment })
    const session = state && findSession(state.record, payment)
    if (session) await this.#pullRefunds(state, session)
  }

  async #handleSession({ id, shop = this.shopId, order: hint }: Extract<Notice, { kind: 'session' }>) {
    if (shop !== this.shopId) return
    const gateway = this.client.id
    const find = (state: OrderState | null) =>
      state?.record.sessions.find((one) => one.id === id && one.gateway === gateway)
    const hinted = orderIdSchema.safeParse(hint).data
    if (hinted !== undefined && find(await this.#read({ order: hinted }))?.status === 'paid') return
    // Fetch the session from the provider's API, and take its shop and order from there. The values in the
    // notice are only hints.
    const remote = await this.client.request('session', (one) => one.getSession(id))
    const order = orderIdSchema.safeParse(remote?.order).data
    if (remote?.shop !== this.shopId || order === undefined) return
    const state = await this.#read({ order })
    if (state === null) return await this.#recordUnmatched(order, remote)
    const isApproved = remote.status === 'approved'
    await this.#record(state, isApproved ? await this.#capture(state, find(state), remote) : remote)
  }

  /** Lists a session for staff if it is paid, because no order can take its payment. */
  async #recordUnmatched(
    order: OrderId,
    { id, status, payment, amount, currency }: SessionState,
  ): Promise<void> {
    if (status !== 'paid') return
    const { log, logger } = this.#context
    const { definition, gateway } = this.client
    const found = { gateway: definition.id, payment: payment!, order }
    const rest = { provider: definition.name, session: id, amount, isConfirmed: true }
    const further = currency !== gateway.currency.code && { currency }
    if (await log.submit(recordUnmatched, { ...found, ...rest, ...further }))
      logger.warn(
        found,
        'a provider has a payment for an order that this shop does not have; settle it at /admin/payments',
      )
  }

  /**
   * Creates a payment session for an order's amount due. Returns its URL if the log has accepted the session,
   * and otherwise null.
   */
  async openSession(
    state: OrderState,
    { addressChangeIndex = 0, isPublic: _isPublic, ...page }: CheckoutPage,
  ): Promise<string | null> {
    const { order, record } = state
    const payBy = getDeadline(order)
    const payByMs = payBy === null ? null : parseInstant(payBy)
    const due = getAmountDue(order)
    const { currency } = order
    const amount = this.client.findChargeable(due, currency) ?? due
    const session = { ...page, shop: this.shopId, order: order.id, amount, currency, payByMs }
    // Leave out the address if an earlier session failed because of it. A provider may reject an address only
    // when it takes the money, and would reject it again.
    if (record.sessions.some(({ status, reason = '' }) => status === 'failed' && /address/i.test(reason)))
      session.recipient = null
    // Derive the idempotency key from all the session's parameters. A provider may reject a key that is
    // reused with other parameters.
    const key = toKey('session', record.sessionCount + 1, session)
    const { remote, hasAddress } = await this.client.createSession(session, key)
    const address = hasAddress ? { addressIndex: addressChangeIndex } : ({ isAddressRefused: true } as const)
    const created = page.recipient === null ? remote : { ...remote, ...address }
    return (await this.#record(state, created)) && remote.status === 'open' ? remote.url : null
  }

  /**
   * Asks the provider about a session, and records its state. An approved session is captured first, and an
   * unwanted session is ended first. Returns the session's URL if the shopper should still pay there.
   * @param isLeft Whether the shopper has chosen another gateway.
   */
  async checkSession(state: OrderState, session: Session, isLeft = false): Promise<string | null> {
    let remote = await this.#look(state, session)
    const isKept = this.#isWanted(state, session) && !isForeign(state, remote)
    if (isKept && remote.status === 'approved') remote = await this.#capture(state, session, remote)
    else if (isUndecided(remote) && (!isKept || isLeft)) remote = await this.#end(state, session, remote)
    await this.#record(state, remote)
    // Return the URL of a voucher (instructions to pay, for example in a store) only if the stored `session`
    // was already waiting for the shopper. The caller has used the stored session to decide whether this
    // visitor may see a voucher.
    if (remote.status === 'processing' && remote.turn === 'shopper')
      return session.turn === 'shopper' ? remote.url : null
    return isKept && !isLeft && remote.status === 'open' ? remote.url : null
  }

  async #look({ record }: OrderState, session: Session): Promise<SessionState> {
    const { id, status, createdMs, captureMs } = session
    const { clusterTime, log } = this.#context
    if (this.#isFromTestMode(session)) return toExpired(session)
    try {
      const remote = await this.client.request('session', (gateway) => gateway.getSession(id))
      if (remote !== null) return remote
    } catch (error) {
      // Give up on a session that the provider reports as missing once its lifetime is over. The shop has
      // probably switched to another account at the provider.
      const isOver = status === 'open' && clusterTime.nowMs() - createdMs > sessionLifetimeMs
      if (!isOver || getFailure(error) !== 'missing') throw error
    }
    const isUnpaid = this.client.gateway.traits.needsCapture && status === 'open' && captureMs === undefined
    if (!isUnpaid) await log.submit(giveUpSession, toSessionKey(record, session))
    return toExpired(session)
  }

  /**
   * Captures a session's money, if the log permits it. Call this only right after the provider has shown the
   * session as approved. The idempotency key alone can't prevent a second capture, because the provider may
   * have forgotten it.
   */
  async #capture(state: OrderState, session: Session | undefined, seen: SessionState): Promise<SessionState> {
    const { order, record } = state
    if (session?.status !== 'open' || isInReview(order) || !this.#isWanted(state, session)) return seen
    if (isForeign(state, seen)) return seen
    if (!(await this.#context.log.submit(permitCapture, toSessionKey(record, session)))) return seen
    const key = toKey('capture', this.shopId, session.id)
    return await this.client.request('capture', (gateway) => gateway.captureSession(session.id, key))
  }

  /**
   * Ends a session at the provider. If that is not possible, marks it as abandoned in the log. Returns the
   * session's state afterward.
   */
  async #end(state: OrderState, session: Session, seen: SessionState): Promise<SessionState> {
    const { clusterTime, log } = this.#context
    const { canExpire, needsCapture } = this.client.gateway.traits
    let remote = seen
    if (canExpire)
      remote = await this.client.request('expire-session', (one) => one.expireSession(session.id))
    if (!isUndecided(remote) || isCapturing(session, clusterTime.nowMs())) return remote
    if (!session.isAbandoned) {
      if (!(await log.submit(abandonSession, toSessionKey(state.record, session)))) return remote
      // Read the session from the provider again. It is now marked as abandoned, so no node may start to
      // capture it. Only a read after that mark proves that the money was not taken.
      if (needsCapture) remote = await this.#look(state, session)
    }
    return needsCapture && isUndecided(remote) ? toExpired(session) : remote
  }

  /**
   * Commits a session's state if it is new. Returns whether the log accepted it. A session in another currency
   * than its order's counts as expired, and its payment as unmatched.
   */
  async #record(state: OrderState, remote: SessionState): Promise<boolean> {
    const { record } = state
    if (isForeign(state, remote)) {
      await this.#recordUnmatched(record.order, remote)
      const known = record.sessions.find((session) => session.id === remote.id)
      return known !== undefined && (await this.#record(state, toExpired(known)))
    }
    const { id, amount, status, payment, turn, reason, addressIndex, isAddressRefused } = remote
    const { definition, gateway } = this.client
    const source = { gateway: definition.id, provider: definition.name, isLive: gateway.traits.isLive }
    const session = {
      ...source,
      id,
      amount,
      payment,
      status: status === 'approved' ? 'open' : status,
      ...omitUndefined({ turn, reason, addressIndex, isAddressRefused }),
    } as const
    if (mergeSession(record, session, 0) === null) return false
    return await this.#context.log.submit(recordSession, { order: record.order, session })
  }

  async #settleRefunds(state: OrderState, session: Session): Promise<void> {
    const { log } = this.#context
    const payment = session.payment!
    const pending = state.record.refunds.filter((refund) => refund.payment === payment && isPending(refund))
    if (this.#isFromTestMode(session)) {
      const failures = pending.map((refund) => toFailure(refund, 'the payment was made in test mode'))
      return await this.#recordRefunds(state, payment, failures)
    }
    // List the payment's existing refunds first, and skip each request whose token is among them. The
    // idempotency key alone can't prevent a second refund, because providers forget keys after a while.
    const existing = await this.#pullBeforeRefunds(state, session, pending)
    for (const { id, amount, isSent, token } of pending) {
      const isMade = id !== null || existing.some((one) => one.token === token)
      if (isMade || isInReview(state.order) || !log.isExclusivePrimary()) continue
      const request = { order: state.order.id, payment, token: token! }
      if (!isSent && !(await log.submit(sendRefund, request))) continue
      const key = toKey('refund', this.shopId, request)
      const created = await this.client.request('create-refund', (gateway) =>
        gateway.createRefund({ payment, amount, currency: state.order.currency, token: request.token }, key),
      )
      // If the provider refuses a refund that was sent before, list the refunds again before recording the
      // failure. The earlier attempt may have just succeeded, and be the reason for the refusal.
      if (created.id === null && isSent) await this.#pullRefunds(state, session)
      await this.#recordRefunds(state, payment, [created])
    }
  }

  /**
   * Records a payment's refunds, and returns them. If a refund is about to be sent for the first time, it
   * also reads the payment's disputes, because a dispute may stop that refund.
   */
  async #pullBeforeRefunds(state: OrderState, session: Session, pending: Refund[]): Promise<RefundReport[]> {
    // Read the disputes of a newly recorded payment once. A dispute's only event may have arrived before the
    // shop knew the payment, and been dropped.
    const isRequired = pending.length === 0 || this.client.gateway.traits.listsAllChanges
    if (isRequired && !session.hasListedRefunds) return await this.#pullAll(state, session)
    const isQueued = pending.some(({ status, isSent }) => status === 'requested' && !isSent)
    try {
      if (isQueued && !isInReview(state.order)) return await this.#pullAll(state, session)
    } catch (error) {
      const waitedMs = this.#context.clusterTime.nowMs() - state.record.changedMs
      if (getFailure(error) === null || waitedMs < disputesWaitMs) throw error
    }
    return await this.#pullRefunds(state, session)
  }

  async #listRefunds(session: Session, payment: GatewayPayment): Promise<RefundReport[]> {
    if (this.#isFromTestMode(session)) return []
    return await this.client.request('refunds', (gateway) => gateway.listRefunds(payment))
  }

  /** Records a payment's refunds, and returns them. */
  async #pullRefunds(state: OrderState, session: Session): Promise<RefundReport[]> {
    const refunds = await this.#listRefunds(session, toGatewayPayment(state, session))
    await this.#recordRefunds(state, session.payment!, refunds)
    return refunds
  }

  /**
   * Records a payment's disputes and refunds, and returns the refunds. After recording a change, it asks the
   * provider again, until nothing changes. A dispute can go from any status to any other, so only a later
   * read proves that the recorded state was not outdated.
   */
  async #pullAll(first: OrderState, session: Session, named?: NamedDispute): Promise<RefundReport[]> {
    let state = first
    for (let count = 0; count < looksMax; count += 1) {
      const { record } = state
      const { order, revision = 0 } = record
      const payment = toGatewayPayment(state, session, named?.id)
      const recorded = record.disputes.filter((one) => one.payment === payment.id)
      // If the gateway can't list disputes, the shop learns of them only from webhooks and events. So keep
      // the recorded disputes, except the one that the current event updates (`named`).
      const shown = this.client.gateway.traits.listsDisputes
        ? await this.#listDisputes(session, payment)
        : recorded.filter(({ id }) => id !== named?.id)
      const disputes = addUnshown(shown, recorded, named)
      const refunds = await this.#listRefunds(session, payment)
      const body = { order, payment: payment.id, disputes, refunds, revision }
      if (mergeDisputes(record, body) === null) {
        await this.#recordRefunds(state, payment.id, refunds)
        return refunds
      }
      await this.#context.log.submit(recordDisputes, body)
      state = (await this.#read({ order }))!
    }
    throw overloaded('the order’s payment changed repeatedly during this request; try again')
  }

  /** Returns a payment's disputes, or null if the gateway's API key can't read them. */
  async #listDisputes(session: Session, payment: GatewayPayment): Promise<Dispute[] | null> {
    if (this.#isFromTestMode(session)) return null
    try {
      const disputes = await this.client.request('disputes', (gateway) => gateway.listDisputes(payment))
      return disputes.map((dispute) => toBookable(dispute, session, payment))
    } catch (error) {
      // Go on without the disputes if the API key lacks the permission. That is reported to operators as a
      // trouble, and must not stop refunds.
      if (getFailure(error) !== 'forbidden') throw error
      return null
    }
  }

  async #recordRefunds({ record }: OrderState, payment: string, refunds: RefundReport[]): Promise<void> {
    const body = { order: record.order, payment, refunds }
    if (mergeRefunds(record, body) !== null) await this.#context.log.submit(recordRefunds, body)
  }
}
