/** The part of Stripe's API that the shop uses. Amounts are in Stripe's units. */

import { SoukError, isSoukError } from '../../util/errors.ts'
import {
  failureSchema,
  type Dispute,
  type Failure,
  type RefundReport,
  type SessionReport,
} from './payment.ts'

/** What a Checkout session is created from. */
export type NewSession = {
  /** Identifies the shop in an account that several shops share. */
  readonly shop: string
  readonly order: string
  readonly amount: number
  readonly currency: string
  /** What the shopper pays for, such as "Order 1001". */
  readonly title: string
  readonly email: string | null
  readonly locale: string
  readonly paidUrl: string
  readonly unpaidUrl: string
  /** When Stripe ends the session, in Unix time. The default is its maximum, a day. */
  readonly expiresAtSeconds?: number | undefined
}

/** A Checkout session. `url` is its page while it is open. */
export type RemoteSession = SessionReport & { readonly url: string | null }

/** What a refund is created from. */
export type NewRefund = { readonly payment: string; readonly amount: number; readonly token: string }

/**
 * An event of Stripe. It says what to ask about, or has a status that only advances, so events can be lost,
 * repeated and reordered.
 */
export type Notice =
  | { readonly kind: 'session'; readonly id: string; readonly shop: string; readonly order: string }
  | {
      readonly kind: 'refund'
      readonly id: string
      readonly payment: string
      readonly status: RefundReport['status']
    }
  | ({ readonly kind: 'dispute' } & Dispute)

/** A page of events, newest first. `newestSeconds` is by Stripe's clock, and 0 if the page is empty. */
export type NoticePage = {
  readonly notices: readonly Notice[]
  readonly newestSeconds: number
  readonly next: string | null
}

/** A client of Stripe. Every request takes bounded time, and rejects only with a `stripeError`. */
export interface StripeGateway {
  /** Changes with the API key, and reveals nothing of it. */
  readonly keyId: string
  readonly isLive: boolean
  readonly hasWebhookSecret: boolean
  createSession(session: NewSession, idempotencyKey: string): Promise<RemoteSession>
  getSession(id: string): Promise<RemoteSession>
  /** Expires a session if it is open, and returns its state. */
  expireSession(id: string): Promise<RemoteSession>
  /** Returns a refusal as a failed refund without an id. */
  createRefund(refund: NewRefund, idempotencyKey: string): Promise<RefundReport>
  /** Returns all refunds of a payment, oldest first. */
  listRefunds(payment: string): Promise<RefundReport[]>
  listDisputes(payment: string): Promise<Dispute[]>
  /**
   * Returns the events of completed or paid sessions, of refunds and of disputes. Stripe keeps them for 30
   * days.
   */
  listNotices(sinceSeconds: number, cursor: string | null): Promise<NoticePage>
  /** Checks a webhook's signature. Returns null for an event that does not concern a shop. */
  verifyWebhook(body: Uint8Array, signature: string): Promise<Notice | null>
}

/** What the process injects into the payments module. */
export type PaymentPorts = {
  /** Null without a key. */
  readonly stripeGateway: StripeGateway | null
  /** Whether `--payment-url` names a page that takes online payments instead. */
  readonly hasPaymentPage?: boolean
}

/** Creates the error of a gateway. `message` must hold no secret. */
export function stripeError(failure: Failure, message: string): SoukError {
  if (failure === 'unreachable' || failure === 'server-error')
    return new SoukError('overloaded', message, { failure }, { retryAfterSeconds: 5 })
  return new SoukError(failure === 'signature' ? 'invalid-request' : 'conflict', message, { failure })
}

/** Returns the kind of a `stripeError`, or null for any other error. */
export function getFailure(error: unknown): Failure | null {
  return isSoukError(error) ? (failureSchema.safeParse(error.data['failure']).data ?? null) : null
}
