/** Ranges of rows, and the verdict on their digests. */

import { expect, test } from 'vitest'
import { scrubRangeRpc } from '#node/core/state/messages.ts'
import type { RowKey } from '#node/core/state/scrubber/ranges.ts'
import { evaluateRange, type Round, type Sample } from '#node/core/state/scrubber/verdict.ts'
import { memoryStores } from '#test/fixtures/stores.ts'
import type { Digest, MemberId } from '#util/ids.ts'

test('every table can be read in ranges, without a scan or a sort', () => {
  const { shop, connections } = memoryStores()
  const all = connections.shop.all.bind(connections.shop)
  const plans: string[] = []
  expect(shop.ranges.tables()).toEqual(expect.arrayContaining(['orders', 'accounts', 'addresses', 'meta']))
  connections.shop.all = (sql, ...values) => {
    plans.push(...all<{ detail: string }>(`EXPLAIN QUERY PLAN ${sql}`, ...values).map(({ detail }) => detail))
    return all(sql, ...values)
  }
  for (const table of shop.ranges.tables()) {
    const keys = all<{ pk: number }>(`PRAGMA table_info(${table})`).filter(({ pk }) => pk > 0)
    shop.ranges.read(
      table,
      keys.map(() => 0),
    )
  }
  expect(plans).toHaveLength(shop.ranges.tables().length)
  expect(plans.filter((step) => !step.startsWith('SEARCH'))).toEqual([])
})

test('the primary key of every table is valid as the cursor of a scrub-range request', () => {
  const requests = Object.entries(memoryStores().shop.layout.columns).map(([table, { key }]) => ({
    format: 0,
    scope: 'log',
    table,
    after: key,
  }))
  expect(requests).not.toEqual([])
  expect(requests.filter((request) => !scrubRangeRpc.request.safeParse(request).success)).toEqual([])
})

test('the scrubber’s ranges are bounded in rows and in bytes, and every row is in exactly one range', () => {
  const { shop, connections } = memoryStores()
  const put = (number: number, note: string): void =>
    void connections.shop.run(
      'INSERT OR REPLACE INTO order_contacts (log_index, note) VALUES (?, ?)',
      number,
      note,
    )
  const readAll = (): { digest: Digest; next: RowKey | null }[] => {
    const ranges = [shop.ranges.read('order_contacts', null)]
    for (let next = ranges[0]?.next; next; next = ranges.at(-1)?.next)
      ranges.push(shop.ranges.read('order_contacts', next))
    return ranges
  }
  for (let number = 1; number <= 600; number += 1)
    put(number, 'x'.repeat(number > 512 && number < 520 ? 100_000 : 9))
  const before = readAll()
  expect(before.map(({ next }) => next)).toEqual([[256], [512], [515], [518], null])
  for (const number of [1, 256, 257, 600]) {
    put(number, 'y'.repeat(9))
    expect(readAll().filter(({ digest }, index) => digest !== before[index]?.digest)).toHaveLength(1)
    put(number, 'x'.repeat(9))
  }
  expect(() => shop.ranges.read('sqlite_schema', null)).toThrow('no such range')
})

/**
 * Parses a round. `a5 b4 -`: this node has digest a at position 5, the second voter b at 4, and the third
 * does not respond.
 */
function parseRound(text: string): Round {
  const samples = text
    .split(' ')
    .map((word) => (word === '-' ? null : { digest: word[0] as Digest, position: Number(word.slice(1)) }))
  return {
    own: samples[0] as Sample,
    voters: new Map(samples.map((sample, index) => [`n${index}` as MemberId, sample])),
  }
}

const busy = (count: number): string[] =>
  Array.from({ length: count }, (_, round) => `a${10 * round} b${10 * round + 5} b${10 * round + 6}`)

test.for([
  ['equal rows at any position', ['a5 a9 b5'], 'confirmed'],
  ['other rows at the same position', ['a5 b5 b7'], 'outvoted'],
  ['a node that lags, however long', Array.from({ length: 10 }, () => 'a5 b6 b6'), 'unknown'],
  ['a node that is ahead', ['a5 b4 b4', 'a6 b4 b4'], 'unknown'],
  ['a node that reaches the position of an earlier response', ['a5 b6 b6', 'a6 b8 b8'], 'outvoted'],
  ['rows that changed here too', ['a5 b6 b6', 'c7 b6 b6'], 'unknown'],
  ['rows that may have changed and changed back', busy(3), 'unknown'],
  ['rows that differ in round after round', busy(7), 'outvoted'],
  ['one against one', ['a5 b5 -'], 'disputed'],
  ['three different ones', ['a5 b5 c5'], 'disputed'],
] as const)(
  'the scrubber reaches the expected verdict on a range of rows for this case: %s',
  ([, rounds, verdict]) => {
    expect(evaluateRange(rounds.map(parseRound))).toBe(verdict)
  },
)
