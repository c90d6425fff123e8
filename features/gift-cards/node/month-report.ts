import type { Report } from '#node/core/state/reports/report.ts'
import type { MovementSum } from './gift-card.ts'

const movementsPerStep = 10_000

const sumSql = `SELECT json ->> '$.currency' AS currency,
  iif(json ->> '$.at' < ?, 'opening', json ->> '$.reason') AS reason, sum(json ->> '$.amount') AS amount
  FROM gift_card_movements WHERE json ->> '$.at' < ? AND number > ? AND number <= ? GROUP BY 1, 2`

/** Sums the movements from the instant `from` until before `to`, and all earlier ones as `opening`. */
export const monthReport: Report<{ from: string; to: string }, MovementSum[]> = {
  url: import.meta.url,
  *read(reader, { from, to }) {
    const sums = new Map<string, MovementSum>()
    const count = reader.number('SELECT max(number) FROM gift_card_movements')
    for (let start = 0; start < count; start += movementsPerStep) {
      for (const row of reader.all<MovementSum>(sumSql, from, to, start, start + movementsPerStep))
        sums.getOrInsert(row.currency + row.reason, { ...row, amount: 0 }).amount += row.amount
      yield
    }
    return [...sums.values()]
  },
}
