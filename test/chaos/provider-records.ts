/**
 * What the payment providers and the SMTP server hold at the end of a run, next to the shop's orders. Amounts
 * are in minor units.
 */

/** An entry of an order's history. `reference` is empty if it has none. */
export type LedgerEntry = {
  readonly order: string
  readonly status: string
  readonly by: string
  readonly reference: string
  readonly amount: number
  readonly isChargeback?: true | undefined
}

/** A payment or refund at a provider. */
export type ProviderTransfer = {
  readonly gateway: string
  readonly id: string
  readonly order: string
  readonly amount: number
}

/** A refund at a provider. One that `isAgreed` has settled a dispute, and the shop has not requested it. */
export type ProviderRefund = ProviderTransfer & { readonly status: string; readonly isAgreed?: boolean }

/** The providers' books and the shop's. */
export type PaymentRecord = {
  /** The payments that succeeded. */
  readonly payments: readonly ProviderTransfer[]
  readonly refunds: readonly ProviderRefund[]
  /** All have ended. The amount is what each has taken. */
  readonly disputes: readonly ProviderTransfer[]
  /** The orders that have the hold `disputed`. */
  readonly held: readonly string[]
  /** The entries about payments and refunds. */
  readonly entries: readonly LedgerEntry[]
  /** How many events met each fault, and how many deliveries got 200 and 500. */
  readonly webhooks: {
    readonly [what in 'dropped' | 'doubled' | 'delayed' | 'reordered' | 'accepted' | 'crashed']: number
  }
}

/** The placed orders, and the confirmations that the SMTP server has stored, with duplicates. */
export type MailRecord = {
  readonly orders: readonly { readonly number: string; readonly email: string }[]
  readonly confirmations: readonly {
    readonly number: string
    readonly to: string
    readonly messageId: string
  }[]
  /** How many messages got a 451. */
  readonly failures: number
  /** How many recipients got a 450. */
  readonly deferrals: number
}
