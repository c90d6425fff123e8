/**
 * The contract between Souk and a payment gateway. See docs/extending/gateways.md.
 *
 * Amounts are integers in the minor units of their `currency`, which is an ISO 4217 code in capitals. A result
 * without a `currency` is in the shop's own. Ids match `/^[\w-]{1,200}$/`, and must not collide with another
 * provider's. A gateway must not depend on state between calls: any node may make any call, and repeat it.
 */

/** Why a call failed. Only after the first three may the same call succeed if it is retried. */
export type GatewayFailure =
  | 'unreachable'
  | 'server-error'
  /** The provider has responded with 429. Souk pauses its polling, for longer each time. */
  | 'rate-limited'
  /** The secrets are malformed, or the provider rejects them. */
  | 'unauthorized'
  | 'forbidden'
  | 'missing'
  | 'amount'
  | 'currency'
  | 'rejected'
  /** A webhook's signature is invalid, so it is not from the provider. */
  | 'signature'

/** An HTTP request. The default method is GET. */
export type GatewayRequest = {
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body?: string
}

/** An HTTP response. `json` is undefined unless the body is JSON. */
export type GatewayResponse = { readonly status: number; readonly text: string; readonly json: unknown }

/** All that a gateway gets from Souk. */
export type GatewayHost = {
  /** The trimmed contents of the definition's `secretFiles`, by the same names. */
  readonly secrets: { readonly [name: string]: string }
  /** The shop's ISO 4217 code, and the decimal places of its minor unit, which may be fewer than ISO's. */
  readonly currency: { readonly code: string; readonly digits: number }
  /** Returns a host whose `currency`, `toDecimal` and `fromDecimal` are those of any currency. */
  readonly withCurrency: (code: string) => GatewayHost
  /** The URL whose requests `readWebhook` gets. Null if the shop has no public HTTPS URL. */
  readonly webhookUrl: string | null
  /**
   * Sends a request, and reads the response, whatever its status. It follows no redirect.
   * @throws `unreachable` after a network error, 6 seconds or 4 MB
   */
  readonly fetch: (url: string, request?: GatewayRequest) => Promise<GatewayResponse>
  /** Returns Unix time. */
  readonly nowMs: () => number
  /**
   * Creates an error for the gateway to throw. Staff see the message, with any secrets removed. Souk treats
   * any other error as a defect of the gateway.
   */
  readonly error: (failure: GatewayFailure, message: string) => Error
  /**
   * Formats an amount in minor units as a decimal, such as 1250 as `12.50`. `digits` defaults to those of ISO
   * 4217, so 4990 in a shop that counts whole HUF is `4990.00`. Returns null if the amount needs more digits.
   */
  readonly toDecimal: (amount: number, digits?: number) => string | null
  /** Parses an amount, such as `12.50` as 1250. A fraction of the minor unit is rounded up. */
  readonly fromDecimal: (decimal: string) => number
}

/** Who gets an order's parcel. A part that the address lacks is an empty text. */
export type Recipient = {
  readonly name: string
  /** The street and the number. */
  readonly line1: string
  readonly line2: string
  readonly postalCode: string
  readonly city: string
  readonly region: string
  /** An ISO 3166-1 alpha-2 code. */
  readonly country: string
}

/** Who must act before a payment, a refund or a dispute can go on. A bank counts as the provider. */
export type Turn = 'shopper' | 'merchant' | 'provider'

/** What a session is created from. */
export type NewSession = {
  /** Identifies the shop in an account that several shops share. Store it with the session. */
  readonly shop: string
  /** The order's id. Store it with the session. */
  readonly order: string
  readonly amount: number
  /** The order's currency. It is the shop's own, or one of the definition's `currencies`. */
  readonly currency: string
  /** What the shopper pays for, such as "Order 1001". */
  readonly title: string
  readonly email: string | null
  /**
   * The shipping address, or null if nothing is delivered. Send it to the provider, whose seller protection
   * may cover only the address on the payment. If the call fails with `rejected`, Souk tries again with null
   * and another key.
   */
  readonly recipient: Recipient | null
  /** A BCP 47 tag, such as `de` or `en-US`. */
  readonly locale: string
  /** Set if the shopper chose `locale` instead of the shop's own language. */
  readonly isLocaleChosen?: true
  readonly paidUrl: string
  readonly unpaidUrl: string
  /** The order's payment deadline in Unix time, or null if it has none. */
  readonly payByMs: number | null
}

/** One attempt to pay for an order on the provider's page. */
export type GatewaySession = {
  readonly id: string
  /** As in `NewSession`. Both are empty for a session that Souk did not create. */
  readonly shop: string
  readonly order: string
  readonly amount: number
  /** As the provider reports it. Souk books no payment whose currency differs from its order's. */
  readonly currency?: string
  /** `approved` awaits `captureSession`. `processing` is a payment that takes time, such as a debit. */
  readonly status: 'open' | 'approved' | 'processing' | 'paid' | 'failed' | 'expired'
  /** The provider's page, while the session is `open` or it is the shopper's turn, as with a voucher. */
  readonly url: string | null
  /** The id of the payment, which may be that of the session. A `paid` session must have one. */
  readonly payment: string | null
  /**
   * Who a `processing` session waits for. The default is `provider`. A `failed` session has `provider` if the
   * shopper had done their part, as with a debit. The shopper then gets an email and a new deadline.
   */
  readonly turn?: Turn
  /** The provider's reason why it is `processing` or `failed`. Staff see it. */
  readonly reason?: string
}

/** A payment that the shop has recorded. */
export type GatewayPayment = {
  readonly id: string
  readonly session: string
  readonly currency: string
  /** The ids of its refunds and disputes that the shop has recorded. */
  readonly recorded: readonly string[]
  /**
   * The ids of the disputes that the shop has recorded, or that a notice refers to. The provider's list may
   * lack them.
   */
  readonly disputes: readonly string[]
  /** The `reversals` of the recorded disputes. The provider may no longer report them with their dispute. */
  readonly reversals: readonly string[]
}

/** What a refund is created from. Store `token` with it, so that `listRefunds` returns it. */
export type NewRefund = {
  readonly payment: string
  readonly amount: number
  readonly currency: string
  readonly token: string
}

/** A refund of a payment. */
export type GatewayRefund = {
  /** Null only if the provider has refused to create it. */
  readonly id: string | null
  /** Null for a refund that Souk did not create. */
  readonly token: string | null
  readonly amount: number
  /** As the provider reports it. A refund in another currency than its payment's is a defect. */
  readonly currency?: string
  readonly status: 'pending' | 'succeeded' | 'failed'
  /** Why it has failed. */
  readonly failure: string | null
  /** Who a `pending` refund waits for, and the provider's reason. */
  readonly turn?: Turn
  readonly reason?: string
}

/** The present state of a dispute or a reversal. Any status may follow any other. */
export type GatewayDispute = {
  readonly id: string
  readonly payment: string
  /** What the shopper has disputed. */
  readonly amount: number
  /** As the provider reports it. A dispute in another currency than its payment's counts as `unclear`. */
  readonly currency?: string
  /**
   * `refunded` means that the merchant has agreed to a refund, which `listRefunds` returns.
   *
   * `unclear` means that the gateway can't tell what has happened to the money. Souk then holds the order,
   * books nothing, and asks again later. Also report any unexplained movement of money as `unclear`, with an
   * id that starts with `unclear-`, for as long as it is unexplained.
   */
  readonly status: 'open' | 'lost' | 'won' | 'refunded' | 'unclear'
  readonly reason: string
  /**
   * The amount that the provider has taken after deciding the dispute, less what it has given back. It
   * excludes temporary holds, fees and refunds. The default is `amount` if the dispute is `lost`, and
   * otherwise 0.
   */
  readonly chargedBack?: number
  /**
   * Up to 20 further ids under which the provider lists the `chargedBack` money, for example among its
   * refunds. Souk does not book those as refunds.
   */
  readonly reversals?: readonly string[]
  /** When it last changed, in Unix time by the provider's clock. Souk ignores an older state. */
  readonly updatedMs?: number
  /** Who an `open` dispute waits for. The default is `merchant`. */
  readonly turn?: Turn
  /** Whether the provider allows a refund while the dispute is `open`. The default is false. */
  readonly isRefundable?: boolean
}

/**
 * A hint that a session, a payment or a dispute has changed, so that Souk asks the gateway about it. Notices
 * may be lost, repeated and reordered.
 */
export type GatewayNotice =
  /**
   * A session has changed. With the optional `shop` and `order`, Souk can skip a session that is another
   * shop's, or that it knows to be paid.
   */
  | {
      readonly kind: 'session'
      readonly id: string
      readonly shop?: string
      readonly order?: string
      /** The id of the event. A gateway with `listsAllPayments` must set it. */
      readonly version?: string
    }
  /**
   * A payment's refunds or disputes have changed. With the optional `change`, Souk can skip a refund whose
   * status it already knows.
   */
  | {
      readonly kind: 'payment'
      readonly payment: string
      readonly change?: {
        readonly id: string
        readonly status: GatewayRefund['status'] | GatewayDispute['status']
      }
      /**
       * Distinguishes this notice from earlier ones about the same payment, for example by the id of its
       * event.
       */
      readonly version?: string
    }
  | DisputeNotice

/**
 * A hint that a dispute has changed. It puts the order on hold even if the dispute can't be read, so never
 * create it from an unverified webhook.
 *
 * Souk uses the state in this hint only if `listDisputes` lacks the dispute. The status can then only
 * advance, from `open` to `lost` to `won`.
 */
type DisputeNotice = Partial<
  Pick<GatewayDispute, 'amount' | 'currency' | 'status' | 'reason' | 'reversals'>
> & {
  readonly kind: 'dispute'
  readonly id: string
  readonly payment: string
  readonly version?: string
}

/** A page of at most 1,000 notices. */
export type NoticePage = {
  readonly notices: readonly GatewayNotice[]
  /** When the newest one happened, in Unix time by the provider's clock. It is 0 if there is none. */
  readonly newestMs: number
  /** The cursor of the next page, or null. */
  readonly next: string | null
}

/** A request to `webhookUrl`, which anybody can send. The names of the headers are in lower case. */
export type Webhook = { readonly headers: { readonly [name: string]: string }; readonly body: string }

/**
 * A client of one provider. Souk validates each result, and waits at most 15 seconds for it. `key` is an
 * idempotency key of 37 characters, which a retry repeats.
 */
export interface PaymentGateway {
  /** False in the provider's test mode or sandbox. */
  readonly isLive: boolean
  /**
   * Whether `listNotices` reports every refund and dispute. If not, Souk also polls recent payments one by
   * one.
   */
  readonly listsAllChanges?: boolean
  /**
   * Whether `listNotices` reports every session that a shopper submits, and every outcome of a delayed
   * payment. With `listsAllChanges`, Souk then relies on that list, and polls an old session only every few
   * hours.
   */
  readonly listsAllPayments?: boolean
  /**
   * Checks the secrets and the currency. After `unauthorized` or `currency`, no shopper is offered the
   * gateway until a later check passes. `forbidden` is reported as a trouble.
   */
  verify?(): Promise<void>
  /** Returns whether the provider takes an amount. The default is any. */
  canCharge?(amount: number, currency: string): boolean
  /** After `currency` for a further currency, the node does not offer the gateway in it for a day. */
  createSession(session: NewSession, key: string): Promise<GatewaySession>
  /** Returns null if the provider has no such session, as when it has discarded an unpaid one. */
  getSession(id: string): Promise<GatewaySession | null>
  /**
   * Takes the money of an `approved` session. If that is declined, the session is `failed`. Define this
   * method only if no session can be paid without it, because Souk then ends a session simply by never
   * capturing it.
   */
  captureSession?(id: string, key: string): Promise<GatewaySession>
  /** Ends an `open` session if the provider can, and returns its state. */
  expireSession?(id: string): Promise<GatewaySession>
  /**
   * Creates a refund. If the provider definitely refuses it, return a `failed` refund without an id. If the
   * method throws, Souk tries again.
   */
  createRefund(refund: NewRefund, key: string): Promise<GatewayRefund>
  /** Returns all refunds of a payment, oldest first, and at most 500. */
  listRefunds(payment: GatewayPayment): Promise<readonly GatewayRefund[]>
  /** Returns all disputes of a payment, oldest first, and at most 100. */
  listDisputes?(payment: GatewayPayment): Promise<readonly GatewayDispute[]>
  /**
   * Returns a page of the provider's events since a Unix time. For 0, return the last 30 days. Without this
   * method, Souk can't find the sessions that a restore has lost.
   */
  listNotices?(sinceMs: number, cursor: string | null): Promise<NoticePage>
  /**
   * Returns a page of notices about the account's disputes that have changed since a Unix time. Include
   * refunds if the provider can list those. For the time 0, go back as far as the provider allows. Define
   * this method if `listNotices` may miss some of these changes.
   */
  listChanges?(sinceMs: number, cursor: string | null): Promise<NoticePage>
  /** False while the secrets lack what `readWebhook` needs. */
  readonly acceptsWebhooks?: boolean
  /**
   * Whether `readWebhook` can reject a forged webhook without calling the provider. If not, a node accepts
   * only one webhook a second, after a burst of 100, so that nobody can use up the provider's rate limit.
   */
  readonly verifiesWebhooksLocally?: boolean
  /**
   * Verifies a webhook, and returns its notices, at most 10.
   * @throws `signature` if the webhook is not from the provider
   */
  readWebhook?(webhook: Webhook): Promise<readonly GatewayNotice[]>
}

/** Describes a provider, and creates its gateway. */
export type GatewayDefinition = {
  /** Matches `/^[a-z][a-z0-9-]{0,31}$/`. It is stored with each payment, so it must never change. */
  readonly id: string
  /** The provider's name, for staff. */
  readonly name: string
  /** What shoppers pay with, such as `PayPal`, or `Visa` and `Mastercard`. From 1 to 8 names. */
  readonly brands: readonly string[]
  /** The currencies in which the gateway is offered besides the shop's own. The default is none. */
  readonly currencies?: readonly string[]
  /** The paths of files with secrets, by any names. A node reads them at its start, and on SIGHUP. */
  readonly secretFiles?: { readonly [name: string]: string }
  /** The events to which the merchant should subscribe the webhook. */
  readonly webhookEvents?: readonly string[]
  /**
   * Matches the provider's refund ids. Staff can't record a refund by hand under such an id, because Souk
   * would book it twice.
   */
  readonly refundIdPattern?: RegExp
  /** Returns the URL of a payment in the provider's dashboard. */
  readonly linkToPayment?: (payment: string, isLive: boolean) => string
  /**
   * Creates the gateway, without any request. Souk calls it again when the secrets change.
   * @throws `unauthorized` if the secrets are malformed, which stops a start or a reload
   */
  readonly create: (host: GatewayHost) => PaymentGateway
}
