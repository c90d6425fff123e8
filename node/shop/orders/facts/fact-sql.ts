/** The SQL that asks for the facts of orders. */

import type { FactName } from './facts.ts'

/** The SQL for the log index from which all orders are **filled**: their facts are in `order_facts`. */
export const filledFrom = `ifnull((SELECT CAST(value AS INTEGER) FROM meta WHERE key = 'order_facts_from'),
  ${Number.MAX_SAFE_INTEGER})`

/**
 * Returns a SQL condition for the orders that have one of some facts, and for all that are not filled. The
 * caller has to ask `hasFact` about the orders that it gets.
 * @param table The table of the outer query that has the order's `log_index`.
 */
export function mayHaveFact(table: string, ...names: readonly FactName[]): string {
  return `(${table}.log_index < ${filledFrom} OR EXISTS (SELECT 1 FROM order_facts
    WHERE order_facts.log_index = ${table}.log_index AND +name IN ('${names.join("', '")}')))`
}

/**
 * A SQL condition for the orders that have a fact. Its parameters are the fact's name and value, twice. For an
 * order that is not filled, it calls `accepts(json, name, value)`, which has to ask `hasFact`.
 */
export const factCheck = `iif(orders.log_index < ${filledFrom}, accepts(json, ?, ?),
  EXISTS (SELECT 1 FROM order_facts WHERE order_facts.log_index = orders.log_index AND name = ? AND value = ?))`
