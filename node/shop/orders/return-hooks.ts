import type { OrderId } from '#util/ids.ts'
import type { Claim } from './ledger/entry.ts'
import type { OrderLine, OrderRecord } from './order.ts'

/** What a change says about the return that it is for. */
export type ReturnHint = {
  /** The id of the return that staff have named. */
  readonly settles?: string | undefined
  /** The new items of an exchange. */
  readonly replacements?: readonly OrderLine[]
}

/**
 * What orders ask of `features/returns/`, which keeps the customers' requests. Each hook runs within the command
 * that changes the order, so a credit and the return that it settles are one log entry.
 */
export type ReturnHooks = {
  /** Returns whether an order has an open return with this id. */
  isOpen(order: OrderId, id: string): boolean
  /** Returns the units of each line that open returns claim. */
  countRequested(order: OrderRecord): number[]
  /** Returns the claims that the latest entry of `after` settles. Changes nothing. */
  planSettlement(before: OrderRecord, after: OrderRecord, hint: ReturnHint): Claim[]
  /** Updates an order's returns with what its latest entry `settles`, and takes back the units of voided credits. */
  settle(order: OrderRecord, atMs: number): void
}
