/**
 * Marks the imported cards whose codes count up. An import refuses a file with such codes, but the shop may have
 * older cards, and a series may come in several files. Only the codes' endings are known here.
 */

import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { command, succeeded } from '#node/core/module.ts'
import { batchMax, type StoredCard } from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'

/** The name of the `settings` row with the number of the last card that was examined. Its dot protects it. */
const examinedSettingName = 'gift-cards.examined'
/** How many earlier cards a batch is compared with. */
const earlierCount = 20

type Ending = Pick<StoredCard, 'last4' | 'issuedAt'>

/** Returns the cards whose ending is at most `stepMax` from that of the next or the previous card, if most are. */
function findSeries<Card extends Ending>(cards: readonly Card[], stepMax: number): Card[] {
  const numbers = cards.map(({ last4 }) => (/^\d+$/.test(last4!) ? Number(last4) : Number.NaN))
  const pairs = cards.slice(1).flatMap((card, at) => {
    const step = Math.abs(numbers[at + 1]! - numbers[at]!)
    return step > 0 && step <= stepMax ? [[cards[at]!, card]] : []
  })
  return 2 * pairs.length >= cards.length ? pairs.flat() : []
}

/** Like `findCountingCards`, for endings of one length. */
function findInGroup<Card extends Ending>(cards: readonly Card[]): Card[] {
  const endingCount = 10 ** cards[0]!.last4!.length
  // Allow for spent cards and for check digits, as far as random endings would rarely be that close.
  const stepMax = cards.length === 2 ? 1 : Math.min(30, endingCount / 30)
  // The file may have had another order. But once there are many cards, random endings are adjacent too.
  const sorted =
    5 * cards.length > endingCount ? [] : cards.toSorted((a, b) => (a.last4! < b.last4! ? -1 : 1))
  return [...findSeries(cards, stepMax), ...findSeries(sorted, 1)]
}

/**
 * Returns the cards whose endings count up, within one import or from one import to the next.
 * @param cards with a `last4`, in the order of their import
 */
export function findCountingCards<Card extends Ending>(cards: readonly Card[]): Set<Card> {
  const byLength = [...Map.groupBy(cards, ({ last4 }) => last4!.length).values()]
  const byImport = byLength.flatMap((group) => [...Map.groupBy(group, ({ issuedAt }) => issuedAt).values()])
  return new Set([...byLength, ...byImport].flatMap(findInGroup))
}

function getExamined({ settings }: GiftCardRows): number {
  return Number(settings.get(examinedSettingName)?.json ?? 0)
}

/** Examines the next batch of imported cards. */
export const examineCodes = command('gift-card.examine-codes', {
  level: 5,
  body: z.object({}),
  apply(rows: GiftCardRows, _body, { index }) {
    const { cards, last } = rows.giftCards.listImportedAround(getExamined(rows), earlierCount, batchMax)
    const withOwnCodes = cards.filter(({ last4, isReplaced, secret }) => last4 && !isReplaced && !secret)
    for (const card of findCountingCards(withOwnCodes)) rows.giftCards.put({ ...card, isGuessable: true })
    rows.settings.put(examinedSettingName, last, index)
    return succeeded(null)
  },
})

/** While this node is the primary, proposes `gift-card.examine-codes` until all imported cards are examined. */
export function examineImportedCodes(core: Core<GiftCardRows>): void {
  const { log, shop } = core
  startBatchJob(core, {
    isDue: () => log.supports(examineCodes) && shop.giftCards.hasImportedAfter(getExamined(shop)),
    runBatch: () => log.submit(examineCodes, {}, { waitLocal: true }),
    failureMessage: 'failed to examine the codes of imported gift cards; retrying',
  })
}
