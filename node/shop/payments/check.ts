/** Runs a payment and a refund against a provider's sandbox, with the calls that a node makes. */

import { rethrowUnexpected } from '#util/errors.ts'
import { pause } from '#util/timing.ts'
import type { GatewayPayment } from './gateway.ts'
import { GuardedGateway, toKey, type GatewayEnvironment, type RemoteSession } from './guard.ts'
import { gatewayError, type GatewayPort } from './port.ts'

/** The outcome of one step of a check. */
export type CheckStep = { readonly step: string; readonly isPassed: boolean; readonly detail: string }

/** How to run a check. */
export type CheckOptions = GatewayEnvironment & {
  /** The amount of the payment in minor units. Half of it is refunded. */
  readonly amount: number
  /** How long to wait for the payer, and then for the provider's lists. */
  readonly waitMs: number
  /** Asks somebody to pay on the provider's page. */
  readonly onPage: (url: string) => void
  readonly onStep: (step: CheckStep) => void
}

const pollMs = 3_000
const listWaitMsMax = 2 * 60_000
const pagesMax = 10
/**
 * The shop id of the check's sessions. No real shop has it, so shops that share the sandbox account ignore
 * these payments.
 */
const shop = 'check'

function expectThat(isTrue: boolean, otherwise: string): void {
  if (!isTrue) throw gatewayError('rejected', otherwise)
}

/** Returns a small amount that the provider takes, in minor units. */
function chooseAmount(gateway: GuardedGateway): number {
  const amounts = [100, 10_000, 1_000_000].map((units) => units * 10 ** gateway.currency.digits)
  return amounts.find((amount) => gateway.canCharge(amount)) ?? amounts[0]!
}

/**
 * The storefront's URL and locale, which all payment sessions of a shop share. A provider may refuse either,
 * for example a URL without HTTPS.
 */
export type Storefront = { readonly url: string; readonly locale: string }

/**
 * Returns a best guess of the storefront's URL and locale, for use until this node has opened a session for a
 * shopper.
 */
export function guessStorefront({ publicUrl }: GatewayPort): Storefront {
  return { url: publicUrl ?? 'https://example.com', locale: 'en' }
}

/**
 * Opens a trial session, which tests the gateway and belongs to no shop. Unless somebody is given its URL, it
 * expires unpaid.
 */
export function openTrialSession(
  gateway: GuardedGateway,
  order: string,
  { url, locale }: Storefront,
  amount = chooseAmount(gateway),
): Promise<RemoteSession> {
  const urls = { paidUrl: `${url}/?paid`, unpaidUrl: `${url}/?unpaid` }
  const fields = {
    shop,
    order,
    amount,
    currency: gateway.currency.code,
    title: 'Souk check',
    locale,
    recipient: null,
  }
  return gateway.createSession({ ...fields, ...urls, email: null, payByMs: null }, toKey(order))
}

class GatewayCheck {
  readonly steps: CheckStep[] = []
  readonly #gateway: GuardedGateway
  readonly #options: CheckOptions
  readonly #storefront: Storefront

  constructor(port: GatewayPort, options: CheckOptions) {
    this.#gateway = new GuardedGateway(port, options)
    this.#options = options
    this.#storefront = guessStorefront(port)
  }

  /**
   * Runs one step of the check, and reports its outcome. `work` returns the detail text to show. Returns
   * whether the step passed.
   */
  async #step(step: string, work: () => Promise<string>): Promise<boolean> {
    let result: CheckStep
    try {
      result = { step, isPassed: true, detail: await work() }
    } catch (error) {
      rethrowUnexpected(error)
      result = { step, isPassed: false, detail: error.message }
    }
    this.steps.push(result)
    this.#options.onStep(result)
    return result.isPassed
  }

  async #poll(isDone: () => Promise<boolean>, waitMs: number): Promise<boolean> {
    const { clock } = this.#options
    const endMs = clock.monotonicMs() + waitMs
    while (!(await isDone())) {
      if (clock.monotonicMs() >= endMs) return false
      await pause(clock, pollMs)
    }
    return true
  }

  #createSession(order: string): Promise<RemoteSession> {
    return openTrialSession(this.#gateway, order, this.#storefront, this.#options.amount)
  }

  async run(): Promise<void> {
    const gateway = this.#gateway
    const startMs = this.#options.nowMs()
    const isReady = await this.#step('secrets and currency', async () => {
      expectThat(!gateway.traits.isLive, 'these are live keys; give those of the sandbox or test mode')
      await gateway.verify()
      expectThat(gateway.canCharge(this.#options.amount), 'the provider does not take this amount')
      return `test mode, ${gateway.currency.code}`
    })
    const payment = isReady ? await this.#pay(`check-${startMs}`) : null
    if (payment === null) return
    await this.#refund(payment)
    await this.#step('list disputes', async () => `${(await gateway.listDisputes(payment)).length} found`)
    if (gateway.traits.listsChanges)
      await this.#step('list changes', async () => {
        const { notices } = await gateway.listChanges(startMs, null)
        return `${notices.length} found`
      })
    if (gateway.traits.listsNotices) await this.#step('list events', () => this.#findEvent(payment, startMs))
    if (gateway.traits.canExpire)
      await this.#step('expire another session', async () => {
        const { id } = await this.#createSession(`check-${startMs}-unpaid`)
        return `${id} is ${(await gateway.expireSession(id)).status}`
      })
  }

  async #pay(order: string): Promise<GatewayPayment | null> {
    const gateway = this.#gateway
    const { amount, waitMs, onPage } = this.#options
    let session!: RemoteSession
    const waitWhile = (status: RemoteSession['status']) =>
      this.#poll(async () => {
        session = (await gateway.getSession(session.id)) ?? { ...session, status: 'expired' }
        return session.status !== status
      }, waitMs)
    const create = async () => (session = await this.#createSession(order)).id
    if (!(await this.#step('create a session', create))) return null
    await this.#step('repeat that request', async () => {
      expectThat(
        (await this.#createSession(order)).id === session.id,
        'the same idempotency key created a second session',
      )
      return 'the same session'
    })
    onPage(session.url ?? '')
    const isSubmitted = await this.#step('wait for the payer', async () => {
      expectThat(await waitWhile('open'), 'nobody paid in time')
      return session.status
    })
    const capture = async () => (await gateway.captureSession(session.id, toKey('capture', order))).status
    if (!isSubmitted || (session.status === 'approved' && !(await this.#step('capture', capture))))
      return null
    const isPaid = await this.#step('find the payment', async () => {
      await waitWhile('processing')
      expectThat(session.status === 'paid', `the session is ${session.status}`)
      expectThat(session.amount === amount, 'the payment has another amount')
      expectThat(session.currency === gateway.currency.code, 'the payment has another currency')
      expectThat(
        session.shop === shop && session.order === order,
        'the session does not return the shop and order that it was created with',
      )
      return session.payment!
    })
    return isPaid
      ? {
          id: session.payment!,
          session: session.id,
          currency: gateway.currency.code,
          recorded: [],
          disputes: [],
          reversals: [],
        }
      : null
  }

  async #refund(payment: GatewayPayment): Promise<void> {
    const gateway = this.#gateway
    const { amount, waitMs } = this.#options
    const request = {
      payment: payment.id,
      currency: payment.currency,
      amount: Math.ceil(amount / 2),
      token: 'check',
    }
    const create = () => gateway.createRefund(request, toKey('refund', payment.id))
    let id: string | null = null
    const isMade = await this.#step('refund half', async () => {
      const refund = await create()
      expectThat(refund.status !== 'failed', refund.failure ?? 'the refund failed')
      id = refund.id
      return `${id} is ${refund.status}`
    })
    if (!isMade) return
    await this.#step('repeat that request', async () => {
      expectThat((await create()).id === id, 'the same idempotency key did not return the first refund')
      return 'the same refund'
    })
    await this.#step('list refunds', async () => {
      const isListed = async () =>
        (await gateway.listRefunds(payment)).some((one) => one.id === id && one.token === request.token)
      expectThat(
        await this.#poll(isListed, Math.min(waitMs, listWaitMsMax)),
        'the list of refunds lacks the new refund, or its token',
      )
      return 'the refund has its token'
    })
  }

  async #findEvent({ session }: GatewayPayment, startMs: number): Promise<string> {
    const isListed = async (): Promise<boolean> => {
      let cursor: string | null = null
      for (let count = 0; count < pagesMax && (count === 0 || cursor !== null); count += 1) {
        const { notices, next } = await this.#gateway.listNotices(startMs - listWaitMsMax, cursor)
        if (notices.some((notice) => notice.kind === 'session' && notice.id === session)) return true
        cursor = next
      }
      return false
    }
    const isFound = await this.#poll(isListed, Math.min(this.#options.waitMs, listWaitMsMax))
    expectThat(
      isFound,
      'the provider’s events lack the payment, so a restore could lose payments; add the webhook, and try again',
    )
    return 'the events include the payment'
  }
}

/**
 * Checks a gateway against its provider's sandbox, and returns the steps that were run. With live keys, it
 * fails without making any request.
 */
export async function checkGateway(port: GatewayPort, options: CheckOptions): Promise<CheckStep[]> {
  const check = new GatewayCheck(port, options)
  await check.run()
  return check.steps
}
