/**
 * Narrows the shipping methods that the rates give a cart to those that can take its items. Each reason to
 * remove a method is a filter. This file decides, for all of them, what is preselected and which items a
 * refusal names.
 */

import { z } from 'zod'
import type { ShippingOption } from './shipping.ts'

/** What identifies a method to a filter. A rate and an option both have it. */
export type Method = Pick<ShippingOption, 'name' | 'pickup'>

export const blockageSchema = z.object({
  /** The filter that refuses the first of the lines, or `stock` if they are in no one store together. */
  reason: z.enum(['shipping-class', 'stock']),
  /** The indexes of the lines, ascending. */
  lines: z.array(z.int()),
  /** Set if each of the lines has a method, but none takes them all. */
  isSeparable: z.literal(true).optional(),
})
/** The lines that keep a cart from the method that the shopper has named, or from all methods. */
export type Blockage = z.infer<typeof blockageSchema>

/** One reason to remove methods, for one cart and destination. */
export type MethodFilter = {
  readonly reason: Blockage['reason']
  readonly allows: (method: Method) => boolean
  /** Returns the indexes of the lines that a method can't take. It is called only to explain a refusal. */
  readonly listRefused: (method: Method) => number[]
  /** Returns whether a method that the filter allows must be chosen by the shopper. */
  readonly needsChoice?: (method: Method) => boolean
}

/** Returns whether a method takes the order to the shopper. */
export const isDelivery = ({ pickup }: Method): boolean => pickup === undefined

/** Returns whether every filter allows a method. */
export function isAllowed(filters: readonly MethodFilter[], method: Method): boolean {
  return filters.every(({ allows }) => allows(method))
}

/** Returns the lines that none of the methods takes, or else those that some of them refuse. */
function findBlockage(filters: readonly MethodFilter[], methods: readonly Method[]): Blockage | undefined {
  const refusals = methods
    .map((method) => new Set(filters.flatMap(({ listRefused }) => listRefused(method))))
    // A method that refuses no line is reserved for other carts.
    .filter(({ size }) => size > 0)
  if (refusals.length === 0) return undefined
  const byAll = refusals.reduce((one, other) => one.intersection(other))
  const named = byAll.size > 0 ? byAll : refusals.reduce((one, other) => one.union(other))
  const lines = [...named].sort((one, other) => one - other)
  const { reason } = filters.find(({ listRefused }) =>
    methods.some((method) => listRefused(method).includes(lines[0]!)),
  )!
  return { reason, lines, ...(byAll.size === 0 && { isSeparable: true }) }
}

/**
 * Returns whether each line that no delivery takes could be picked up by itself. For example, gas is for pickup
 * only, and the store that has it lacks the cart's mug. Another address would not help then.
 */
function isSplitByStock(filters: readonly MethodFilter[], methods: readonly Method[], blockage: Blockage) {
  const refusals = methods
    .filter((method) => !isDelivery(method))
    .map((method) => new Set(filters.flatMap(({ listRefused }) => listRefused(method))))
  return !blockage.isSeparable && blockage.lines.every((line) => refusals.some((lines) => !lines.has(line)))
}

/**
 * Returns the `found` options that the filters allow, and the one to use: that with the `wanted` name, or else
 * the first. A filter never turns the default into a pickup, because the shopper expects a parcel. So `chosen`
 * can be null although options are left.
 */
export function chooseMethod(
  found: readonly ShippingOption[],
  filters: readonly MethodFilter[],
  wanted: string | undefined,
): { options: readonly ShippingOption[]; chosen: ShippingOption | null; blockage?: Blockage | undefined } {
  const options = filters.length === 0 ? found : found.filter((option) => isAllowed(filters, option))
  const named = options.find(({ name }) => name === wanted)
  if (named !== undefined || filters.length === 0) return { options, chosen: named ?? options[0] ?? null }
  const isUnasked = (option: Method): boolean => !filters.some(({ needsChoice }) => needsChoice?.(option))
  const usual = found.filter(isUnasked)
  const left = options.filter(isUnasked)
  const deliveries = usual.filter(isDelivery)
  const isPickupUsual = usual[0]?.pickup !== undefined && (deliveries.length === 0 || left.some(isDelivery))
  const chosen = left.find((option) => isPickupUsual || isDelivery(option)) ?? null
  const missed =
    chosen !== null ? found.filter(({ name }) => name === wanted) : deliveries.length > 0 ? deliveries : found
  const blockage = findBlockage(filters, missed)
  const isSplit = options.length === 0 && blockage !== undefined && isSplitByStock(filters, found, blockage)
  return { options, chosen, blockage: isSplit ? { ...blockage, reason: 'stock' } : blockage }
}
