/** Sets and adjusts the stock of some variants, as the admin's forms and the API do. */

import { z } from 'zod'
import { command, failed, succeeded } from '#node/core/module.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { commandDayField } from '#node/shop/catalog/release-date.ts'
import { diffValues } from '#util/audit.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { LogIndex } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { checkStores, failAsTooMany, failWithoutCommitted, includesExpected } from './checks.ts'
import type { StockRows } from './stock-table.ts'
import {
  countOnHand,
  stockChangeSchema,
  stockChangesMax,
  stockQuantityMax,
  type StockChange,
  type StockConflict,
  type StockLevel,
  type UpdatedLevel,
} from './stock.ts'

/** A change, with the variant's level and committed units in the stock that the change names. */
type Subject = StockChange & { readonly level: StockLevel | null; readonly committed: number | undefined }

function isCount({ onHand, expectedOnHand }: StockChange): boolean {
  return onHand !== undefined || expectedOnHand !== undefined
}

/** Returns a failure if a change names something that does not exist, or that another change names too. */
function checkNames(rows: StockRows, changes: readonly StockChange[]) {
  const unknown = changes
    .map(({ variant }) => variant)
    .filter((variant) => rows.variants.get(variant) === null)
  if (unknown.length > 0)
    return failed('not-found', withValues('no variant has the id {id}', { id: unknown[0]! }), {
      variants: unknown,
    })
  const stopped = new Set(changes.flatMap(({ variant, isTracked }) => (isTracked === false ? variant : [])))
  // A change that stops tracking a variant names all its stocks.
  const keys = changes.map(({ variant, store }) =>
    store && !stopped.has(variant) ? `${store}/${variant}` : variant,
  )
  if (new Set(keys).size < changes.length)
    return failed('invalid-request', 'a stock update names each variant once')
  if (
    changes.some(
      ({ store, isTracked, allowsOversell }) => store && (isTracked ?? allowsOversell) !== undefined,
    )
  )
    return failed('invalid-request', 'tracking and overselling are set without a store')
  return checkStores(
    rows,
    changes.map(({ store }) => store),
  )
}

function findConflict(subject: Subject): StockConflict | null {
  const { variant, store, level, expectedQuantity, expectedOnHand, mustBeTracked } = subject
  const quantity = level?.quantity ?? null
  const onHand = countOnHand(subject)
  const isMet =
    // A store's quantity does not start tracking, because the main stock would then be sold out.
    (quantity !== null || (!mustBeTracked && store === undefined)) &&
    (expectedQuantity === undefined || expectedQuantity === quantity) &&
    (expectedOnHand === undefined || expectedOnHand === onHand)
  return isMet
    ? null
    : { variant, quantity, ...omitUndefined({ store }), ...(isCount(subject) && { onHand }) }
}

function applyChange(rows: StockRows, subject: Subject, today: string): StockLevel | null {
  const { variant, store, level, committed = 0, onHand } = subject
  if (subject.isTracked === false) return null
  const isSkipped = onHand === undefined || (onHand === 0 && includesExpected(rows, variant, store, today))
  const counted = isSkipped ? undefined : onHand - committed
  return {
    quantity: (counted ?? subject.quantity ?? level?.quantity ?? 0) + (subject.delta ?? 0),
    allowsOversell: subject.allowsOversell ?? level?.allowsOversell ?? false,
  }
}

function applyUpdate(rows: StockRows, changes: readonly StockChange[], today: string, index: LogIndex) {
  const { stock } = rows
  const failure = checkNames(rows, changes)
  if (failure !== null) return failure
  const countCommitted = stock.committed.read()
  if (countCommitted === null && changes.some(isCount)) return failWithoutCommitted(rows)
  const subjects = changes.map((change) => ({
    ...change,
    level: stock.get(change.variant, change.store),
    committed: countCommitted?.(change.variant, change.store),
  }))
  const conflicts = subjects.flatMap((subject) => findConflict(subject) ?? [])
  if (conflicts.length > 0)
    return failed('precondition-failed', 'the stock has changed since you read it', { conflicts })
  const levels = subjects.map((subject) => applyChange(rows, subject, today))
  if (
    changes.some(
      ({ delta }, at) => delta !== undefined && Math.abs(levels[at]?.quantity ?? 0) > stockQuantityMax,
    )
  )
    return failAsTooMany()
  const results = subjects.map(
    ({ variant, store, level: before, committed, onHand }, at): UpdatedLevel | null => {
      const level = levels[at] ?? null
      const cause = { reason: onHand === undefined ? 'adjustment' : 'count', counted: onHand } as const
      if (store === undefined) stock.set(variant, level, cause, index)
      else stock.add({ variant, store, units: level!.quantity - before!.quantity }, cause, index)
      return level && { ...level, ...omitUndefined({ committed }) }
    },
  )
  return succeeded(results)
}

type StoredLevel = [quantity: number, allowsOversell: number, committed?: number]

function shrinkLevel({ quantity, allowsOversell, committed }: UpdatedLevel): StoredLevel {
  const oversells = Number(allowsOversell)
  return committed === undefined ? [quantity, oversells] : [quantity, oversells, committed]
}

function restoreLevel([quantity, oversells, committed]: StoredLevel): UpdatedLevel {
  return { quantity, allowsOversell: oversells === 1, ...omitUndefined({ committed }) }
}

/**
 * Changes the stock of some variants: all of them, or none. The result is their new stock, in the same order.
 * An update with a count needs `today`.
 */
export const updateStock = command('stock.update', {
  level: 1,
  body: z.object({ changes: z.array(stockChangeSchema).min(1).max(stockChangesMax), today: commandDayField }),
  isRepeatableForDay: true,
  apply: (rows: StockRows, { changes, today = '' }, { index }) => applyUpdate(rows, changes, today, index),
  shrink: (levels) => ({ levels: levels.map((level) => level && shrinkLevel(level)) }),
  restore: (_rows, { levels }) => levels.map((level) => level && restoreLevel(level)),
  audit({ stock, variants }, { changes }) {
    const before = changes.map(({ variant, store }) => stock.get(variant, store))
    return () => {
      const fields = changes.flatMap(({ variant, store }, index) => {
        const info = variants.get(variant)!
        const name = `${info.sku ?? fullTitle(info)}${store === undefined ? '' : ` (${store})`}`
        return diffValues({ [name]: before[index] }, { [name]: stock.get(variant, store) })
      })
      if (fields.length === 0) return []
      return [{ action: 'stock.updated', subject: '', changes: fields }]
    }
  },
})
