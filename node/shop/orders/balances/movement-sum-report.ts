import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { readOrderBlock } from '#node/shop/orders/reads/order-blocks.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { stepEndSql } from './balance-scan.ts'
import type { MovementPageQuery, MovementSum, MovementSumPage } from './movements.ts'
import { candidatesSql, listMovements } from './order-movements.ts'

/**
 * A block has the orders of a fixed range of the log. So an old order that changes, and becomes a candidate,
 * leaves the other blocks as they are cached.
 */
const entriesPerBlock = 1_000

const ordersSql = 'SELECT json FROM orders NOT INDEXED WHERE log_index IN (SELECT value FROM json_each(?))'

function addUp(movements: readonly MovementSum[]): MovementSum[] {
  const sums = new Map<string, MovementSum>()
  for (const { kind, currency, method, provider, amount } of movements) {
    const none = { kind, currency, method, provider, amount: 0 }
    sums.getOrInsert(`${kind} ${currency} ${method} ${provider}`, none).amount += amount
  }
  return [...sums.values()]
}

function sumBlock(reader: Reader, indexes: readonly LogIndex[], request: MovementPageQuery): MovementSum[] {
  return readOrderBlock(reader, `movements ${request.from} ${request.to}`, indexes, (list) =>
    addUp(reader.column<string>(ordersSql, list).flatMap((json) => listMovements(parseOrder(json), request))),
  )
}

/** Sums the movements of a period by kind, currency, method and provider. */
export const movementSumReport: Report<MovementPageQuery, MovementSumPage> = {
  url: import.meta.url,
  *read(reader, request) {
    let items: MovementSum[] = []
    for (let { after } = request; ;) {
      const last = reader.oneValue<LogIndex>(stepEndSql, after)
      if (last === null) return { items, next: null }
      const indexes = reader.numbers(candidatesSql, after, last, request.to, request.from)
      for (const block of Map.groupBy(indexes, (index) => Math.floor(index / entriesPerBlock)).values()) {
        items = addUp([...items, ...sumBlock(reader, block, request)])
        if (yield) return { items, next: block.at(-1)! }
      }
      after = last
      if (yield) return { items, next: after }
    }
  },
}
