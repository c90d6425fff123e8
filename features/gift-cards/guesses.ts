/** Looks up the codes that shoppers type, within the limits on guessing. */

import { defineService, type AppContext, type AppRequest } from '#http/core/context.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import { limitGuesses } from '#http/shop/quotes/codes.ts'
import { hourMs } from '#util/durations.ts'
import type { UserId } from '#util/ids.ts'
import { digestCode, parseCardCode } from './codes.ts'
import type { GiftCard } from './node/gift-card.ts'
import { giftCardsOf } from './service.ts'

/**
 * The most near misses in an hour, in the whole cluster. A near miss is a weak code that no card has, although
 * it ends like a card's code. Only such a guess could have succeeded, and a mistyped discount code rarely is
 * one. Once the shop has had `attacked` near misses, each IP address gets only one. The limit for each
 * `ending` bounds a guesser with many addresses, and stops only the cards that are being guessed at.
 */
export const nearMissesMax = { address: 20, attacked: 200, ending: 50 }
const wholeShop = '*'

const getNearMisses = defineService(() => new WindowCounter(hourMs))

/** A code's hash, and its card. `hash` is absent if the text can't be a code. */
export type Lookup = { readonly hash?: string; readonly card: GiftCard | null }

/**
 * Counts a near miss in advance, so that concurrent guesses can't exceed the limits. Each node enforces its
 * share of them, so a guesser gains nothing by asking all nodes. Returns the function that undoes the count.
 * @throws `too-many-requests`
 */
function countNearMiss({ shop, context }: AppRequest, last4: string): () => void {
  const misses = getNearMisses(shop)
  const address = shop.clientIps.of(context)
  const toShare = (max: number): number => Math.ceil(max / shop.node.cluster.view().members.length)
  const isAttacked = misses.count(wholeShop) >= toShare(nearMissesMax.attacked)
  misses.requireBelow(address, isAttacked ? 1 : toShare(nearMissesMax.address))
  const ending = `…${last4}`
  misses.requireBelow(ending, toShare(nearMissesMax.ending))
  const keys = [address, ending, wholeShop]
  for (const key of keys) misses.increment(key)
  return () => keys.forEach((key) => misses.decrement(key))
}

/** Returns whether a text could be a code, and has the ending of some card's code. */
export async function endsLikeCode(shop: AppContext, text: string): Promise<boolean> {
  const last4 = parseCardCode(text)?.last4
  return last4 !== undefined && (await giftCardsOf(shop).list({ last4, limit: 1 })).items.length > 0
}

async function lookUp(request: AppRequest, code: string): Promise<Lookup> {
  const parsed = parseCardCode(code)
  const uncount = parsed?.isWeak ? countNearMiss(request, parsed.last4) : null
  let isNearMiss = false
  try {
    const digest = await digestCode(code)
    if (digest === null) return { card: null }
    const { hash } = digest
    const card = await giftCardsOf(request.shop).find(hash)
    if (card === null && uncount !== null) isNearMiss = await endsLikeCode(request.shop, code)
    return { hash, card }
  } finally {
    if (!isNearMiss) uncount?.()
  }
}

/**
 * Finds the card of a shopper's code. A wrong code counts like a wrong discount code.
 * @throws `too-many-requests`, `no-primary`
 */
export function findByCode(request: AppRequest, user: UserId | undefined, code: string): Promise<Lookup> {
  return limitGuesses(request, user, async () => {
    const found = await lookUp(request, code)
    return { ...found, discountRefusal: found.card ? null : { reason: 'unknown' } }
  })
}
