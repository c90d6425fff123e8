/** The results of the commands that change an order. */

import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { toErrorData } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { reportChange } from '#node/shop/orders/placing/insert.ts'
import type { Rejection } from './order-change.ts'

/** The result of a command that changes an order. */
export type Changed = ApplyOutcome<OrderRecord>

/** Returns the order, without personal data, as a command's result. */
export function toOutcome(order: OrderRecord, changed: OrderRecord | null): Changed {
  return succeeded(omitPersonalData(order), changed === null ? undefined : reportChange(changed))
}

/** Returns a rejection as a command's result. */
export function reject(rejection: Rejection, { status }: OrderRecord): Changed {
  return failed('conflict', rejection.problem, toErrorData(rejection, status))
}

/** Returns a failure if a request expects another `revision` than the order has. Returns null otherwise. */
export function checkRevision(order: OrderRecord, revision: number | undefined) {
  if (revision === undefined || revision === getRevision(order)) return null
  return failed('precondition-failed', 'the order has changed since', { status: order.status })
}

/** The outcome of a command for an order that does not exist. */
export const noSuchOrder = failed('not-found', 'no such order')
