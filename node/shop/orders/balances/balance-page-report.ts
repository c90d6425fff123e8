import type { Report } from '#node/core/state/reports/report.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { createdAt, valueOf } from '#node/shop/orders/stored-order.ts'
import { scanBalances } from './balance-scan.ts'
import type { BalancePage, BalancePageQuery } from './balances.ts'

/** A page ends after the batch of orders that brings it to at least this many orders. */
const pageLengthMin = 2_000
const headSql = `SELECT ${valueOf('number')} AS number, ${createdAt} AS createdAt FROM orders WHERE log_index = ?`

/**
 * Lists the individual orders that make up the sums of `balanceReport`. A page may be empty and still have a
 * `next`.
 */
export const balancePageReport: Report<BalancePageQuery, BalancePage> = {
  url: import.meta.url,
  *read(reader, { before, after }) {
    const items: BalancePage['items'] = []
    for (const { batch, after: next } of scanBalances(reader, before, after)) {
      for (const { index, conversion, ...open } of batch)
        items.push({
          ...reader.one<{ number: string; createdAt: string }>(headSql, index)!,
          ...open,
          ...(conversion && {
            currency: conversion.code,
            bookBalance: toBookAmount(open.balance, conversion),
          }),
        })
      if (items.length >= pageLengthMin || (yield)) return { items, next }
    }
    return { items, next: null }
  },
}
