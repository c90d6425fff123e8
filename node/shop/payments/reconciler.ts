import { parseInstant } from '#node/core/log/outcome.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getAmountDue, getDeadline } from '#node/shop/orders/ledger/ledger.ts'
import { dayMs, minuteMs } from '#util/durations.ts'
import { omitUndefined, orderIdSchema } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { overloaded } from '#util/timing.ts'
import { isWanted, mergeRefunds, mergeSession } from './apply.ts'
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
import { toKey, type Notice, type RemoteSession } from './guard.ts'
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

/** What the shopper sees at the provider, and where it sends them afterwards. */
export type CheckoutPage = Pick<
  NewSession,
  'title' | 'email' | 'recipient' | 'locale' | 'paidUrl' | 'unpaidUrl'
> & {
  /** That of the order from which `recipient` was taken. */
  readonly addressChangeIndex?: number | undefined
  /** The visitor may only see the order's public view, as after a lookup. */
  readonly isPublic?: boolean
}

type SessionState = Omit<RemoteSession, 'shop' | 'order'> & Pick<Session, 'addressIndex' | 'isAddressRefused'>

/** No provider's page stays open for longer. */
export const sessionLifetimeMs = dayMs
/** The most times in a row that the provider is asked about disputes which keep changing. */
const looksMax = 5
/** How long a refund waits for a provider that fails to list disputes. */
const disputesWaitMs = 2 * minuteMs

function toExpired({ id, amount, payment }: Session): SessionState {
  return { id, amount, payment, status: 'expired', url: null }
}

function isUndecided({ status }: SessionState): boolean {
  return status === 'open' || status === 'approved'
}

/** Returns how commands name a session. */
export function toSessionKey({ order }: PaymentRecord, { gateway, id }: Session): SessionKey {
  return { order, gateway, session: id }
}

/** Returns whether a record may lack what a notice about one of its payments says. */
export function isNews({ refunds }: PaymentRecord, notice: Exclude<Notice, { kind: 'session' }>): boolean {
  const change = notice.kind === 'payment' ? notice.change : undefined
  return refunds.every(({ id, status }) => id !== change?.id || isLater(change.status, status))
}

function findNamedDispute(notice: Notice, session: Session): NamedDispute | undefined {
  if (notice.kind !== 'dispute') return undefined
  const { id, payment, amount = session.amount, status, reason, reversals } = notice
  return { id, payment, amount, ...omitUndefined({ status, reason, reversals }) }
}

/** Describes a payment to its gateway. `named` is a dispute that a notice names. */
function toGatewayPayment(record: PaymentRecord, session: Session, named?: string): GatewayPayment {
  const id = session.payment!
  const disputes = record.disputes.filter(({ payment }) => payment === id)
  const refunds = record.refunds.filter(({ payment }) => payment === id)
  return {
    id,
    session: session.id,
    recorded: [...refunds, ...disputes].flatMap((one) => one.id ?? []),
    disputes: [...new Set([...disputes.map((one) => one.id), ...(named === undefined ? [] : [named])])],
    reversals: disputes.flatMap(({ reversals = [] }) => reversals),
  }
}

/**
 * Brings the log and one provider into agreement about an order. Every step is idempotent, so any node may
 * run it at any time.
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

  #isFromTestMode({ isLive }: Session): boolean {
    return !isLive && this.client.gateway.traits.isLive
  }

  /**
   * Does all that is left to do for an order. Only the primary calls it, so that refunds rarely meet at the
   * provider.
   */
  async reconcile(order: OrderId): Promise<void> {
    const state = await this.#read({ order })
    if (state === null) return
    const isOwn = ({ gateway }: Session): boolean => gateway === this.client.id
    for (const session of listUnsettled(state.record).filter(isOwn)) await this.#settleRefunds(state, session)
    for (const session of state.record.sessions.filter(isActive).filter(isOwn))
      await this.checkSession(state, session)
  }

  /** Asks about the object that a notice names, unless it belongs to another shop. */
  async handle(notice: Notice): Promise<void> {
    if (notice.kind === 'session') return await this.#handleSession(notice)
    const state = await this.#read({ gateway: this.client.id, payment: notice.payment })
    if (state === null || !isNews(state.record, notice)) return
    const session = findSession(state.record, notice.payment)!
    await this.#pullAll(state, session, findNamedDispute(notice, session))
  }

  /** Asks about the refunds of a payment, which takes fewer requests than asking about all of it. */
  async checkRefunds(payment: string): Promise<void> {
    const state = await this.#read({ gateway: this.client.id, payment })
    const session = state && findSession(state.record, payment)
    if (session) await this.#pullRefunds(state, session)
  }

  async #handleSession({ id, shop = this.shopId, order: hint }: Extract<Notice, { kind: 'session' }>) {
    if (shop !== this.shopId) return
    const { id: gateway, definition } = this.client
    const find = (state: OrderState | null) =>
      state?.record.sessions.find((one) => one.id === id && one.gateway === gateway)
    const hinted = orderIdSchema.safeParse(hint).data
    if (hinted !== undefined && find(await this.#read({ order: hinted }))?.status === 'paid') return
    // Only the provider's API says whose session it is.
    const remote = await this.client.request('session', (one) => one.getSession(id))
    const order = orderIdSchema.safeParse(remote?.order).data
    if (remote?.shop !== this.shopId || order === undefined) return
    const state = await this.#read({ order })
    if (state !== null) {
      const isApproved = remote.status === 'approved'
      await this.#record(state, isApproved ? await this.#capture(state, find(state), remote) : remote)
      return
    }
    if (remote.status !== 'paid') return
    const { log, logger } = this.#context
    const found = { gateway, payment: remote.payment!, order }
    const rest = { provider: definition.name, session: id, amount: remote.amount, isConfirmed: true }
    if (await log.submit(recordUnmatched, { ...found, ...rest }))
      logger.warn(found, 'a provider has a payment for an order that this shop does not have')
  }

  /** Creates a session for what is due. Returns its URL if the log has accepted it. */
  async openSession(
    state: OrderState,
    { addressChangeIndex = 0, isPublic: _isPublic, ...page }: CheckoutPage,
  ): Promise<string | null> {
    const { order, record } = state
    const payBy = getDeadline(order)
    const payByMs = payBy === null ? null : parseInstant(payBy)
    const session = { ...page, shop: this.shopId, order: order.id, amount: getAmountDue(order), payByMs }
    // A provider may refuse an address only when it takes the money, and would do so again.
    if (record.sessions.some(({ status, reason = '' }) => status === 'failed' && /address/i.test(reason)))
      session.recipient = null
    // A provider may reject a key that returns with other parameters.
    const key = toKey('session', record.sessionCount + 1, session)
    const { remote, hasAddress } = await this.client.createSession(session, key)
    const address = hasAddress ? { addressIndex: addressChangeIndex } : ({ isAddressRefused: true } as const)
    const created = page.recipient === null ? remote : { ...remote, ...address }
    return (await this.#record(state, created)) && remote.status === 'open' ? remote.url : null
  }

  /**
   * Records a session's state, after capturing it if it is approved, or ending it if it is not wanted.
   * Returns its URL if the shopper should still pay there.
   * @param isLeft Whether the shopper has chosen another gateway.
   */
  async checkSession(state: OrderState, session: Session, isLeft = false): Promise<string | null> {
    let remote = await this.#look(state, session)
    const isKept = isWanted(session, state.order, state.isOverdue)
    if (isKept && remote.status === 'approved') remote = await this.#capture(state, session, remote)
    else if (isUndecided(remote) && (!isKept || isLeft)) remote = await this.#end(state, session, remote)
    await this.#record(state, remote)
    // The caller decides who may see a voucher, so it must have known of it.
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
      // The shop has moved to another account.
      const isOver = status === 'open' && clusterTime.nowMs() - createdMs > sessionLifetimeMs
      if (!isOver || getFailure(error) !== 'missing') throw error
    }
    const isUnpaid = this.client.gateway.traits.needsCapture && status === 'open' && captureMs === undefined
    if (!isUnpaid) await log.submit(giveUpSession, toSessionKey(record, session))
    return toExpired(session)
  }

  /**
   * Captures a session that was just seen to be approved. The provider may have forgotten the key of an
   * earlier attempt, so nothing captures without that look.
   */
  async #capture(state: OrderState, session: Session | undefined, seen: SessionState): Promise<SessionState> {
    const { order, record, isOverdue } = state
    if (session?.status !== 'open' || isInReview(order) || !isWanted(session, order, isOverdue)) return seen
    if (!(await this.#context.log.submit(permitCapture, toSessionKey(record, session)))) return seen
    const key = toKey('capture', this.shopId, session.id)
    return await this.client.request('capture', (gateway) => gateway.captureSession(session.id, key))
  }

  /** Ends a session at the provider, or else abandons it. Returns its state afterwards. */
  async #end(state: OrderState, session: Session, seen: SessionState): Promise<SessionState> {
    const { clusterTime, log } = this.#context
    const { canExpire, needsCapture } = this.client.gateway.traits
    let remote = seen
    if (canExpire)
      remote = await this.client.request('expire-session', (one) => one.expireSession(session.id))
    if (!isUndecided(remote) || isCapturing(session, clusterTime.nowMs())) return remote
    if (session.isAbandoned !== true) {
      if (!(await log.submit(abandonSession, toSessionKey(state.record, session)))) return remote
      // Only a look that follows the log's decision shows that no capture came first.
      if (needsCapture) remote = await this.#look(state, session)
    }
    return needsCapture && isUndecided(remote) ? toExpired(session) : remote
  }

  /** Commits a session's state if it is new. Returns whether the log accepted it. */
  async #record({ record }: OrderState, remote: SessionState): Promise<boolean> {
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
    // A provider forgets an idempotency key. The tokens of the existing refunds prevent a second one after
    // that.
    const existing = await this.#pullBeforeRefunds(state, session, pending)
    for (const { id, amount, isSent, token } of pending) {
      const isMade = id !== null || existing.some((one) => one.token === token)
      if (isMade || isInReview(state.order) || !log.isExclusivePrimary()) continue
      const request = { order: state.order.id, payment, token: token! }
      if (isSent !== true && !(await log.submit(sendRefund, request))) continue
      const key = toKey('refund', this.shopId, request)
      const created = await this.client.request('create-refund', (gateway) =>
        gateway.createRefund({ payment, amount, token: request.token }, key),
      )
      // An earlier attempt may have finished since the list was read, and be the reason for the refusal.
      if (created.id === null && isSent === true) await this.#pullRefunds(state, session)
      await this.#recordRefunds(state, payment, [created])
    }
  }

  /** Records a payment's refunds, and returns them. Before money is sent, a dispute may still stop it. */
  async #pullBeforeRefunds(state: OrderState, session: Session, pending: Refund[]): Promise<RefundReport[]> {
    // A dispute's only event may have come before the payment was recorded.
    const isRequired = pending.length === 0 || this.client.gateway.traits.listsAllChanges
    if (isRequired && !session.hasListedRefunds) return await this.#pullAll(state, session)
    const isQueued = pending.some(({ status, isSent }) => status === 'requested' && isSent !== true)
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
    const refunds = await this.#listRefunds(session, toGatewayPayment(state.record, session))
    await this.#recordRefunds(state, session.payment!, refunds)
    return refunds
  }

  /**
   * Records a payment's disputes and refunds, and returns the refunds. A dispute can return to any status, so
   * only a look that follows a report shows that the report was not late.
   */
  async #pullAll(first: OrderState, session: Session, named?: NamedDispute): Promise<RefundReport[]> {
    let state = first
    for (let count = 0; count < looksMax; count += 1) {
      const { record } = state
      const { order, revision = 0 } = record
      const payment = toGatewayPayment(record, session, named?.id)
      const recorded = record.disputes.filter((one) => one.payment === payment.id)
      // A gateway without a list has only its notices, so what those have said stands.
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
    throw overloaded('the order keeps changing')
  }

  /** Returns null if this key can't read them. */
  async #listDisputes(session: Session, payment: GatewayPayment): Promise<Dispute[] | null> {
    if (this.#isFromTestMode(session)) return null
    try {
      return await this.client.request('disputes', (gateway) => gateway.listDisputes(payment))
    } catch (error) {
      // A key without this permission is a trouble, and must not stop refunds.
      if (getFailure(error) !== 'forbidden') throw error
      return null
    }
  }

  async #recordRefunds({ record }: OrderState, payment: string, refunds: RefundReport[]): Promise<void> {
    const body = { order: record.order, payment, refunds }
    if (mergeRefunds(record, body) !== null) await this.#context.log.submit(recordRefunds, body)
  }
}
