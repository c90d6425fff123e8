/** Tells stories in which anything can happen. */

import { startStoredShop, toStoredShop } from '#test/formats/orders/stored-shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { settleOrders } from '#test/http/shop/orders/admin/buttons.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { Story, type EventName } from './story.ts'
import { demand } from './violation.ts'

/** How often each event is drawn. Many of them can happen only to few orders. */
export const weights: Record<EventName, number> = {
  place: 8,
  pay: 12,
  payAtStripe: 6,
  remitCash: 6,
  chargeBack: 2,
  voidPayment: 2,
  refund: 20,
  giveStoreCredit: 10,
  voidRefund: 10,
  refundAtStripe: 4,
  refundInDashboard: 3,
  openDispute: 2,
  loseDispute: 2,
  winDispute: 6,
  endHold: 12,
  writeOff: 3,
  payWithNewCard: 4,
  payWithCard: 12,
  closeCard: 1,
  attendCard: 20,
  ship: 36,
  recordParcel: 2,
  cancelShipment: 6,
  collect: 16,
  settleReturn: 20,
  voidArrival: 4,
  completePreorder: 12,
  credit: 7,
  refundUnit: 8,
  giveGoodwill: 2,
  reduce: 2,
  voidCredit: 10,
  edit: 5,
  exchange: 8,
  undoExchange: 2,
  undoExchangeLater: 4,
  cancel: 3,
  reopen: 4,
  expire: 6,
  requestReturn: 20,
  withdraw: 1,
  declineReturn: 5,
  closeRequest: 6,
  cancelReturn: 5,
  reopenRequest: 6,
  passTime: 3,
  supply: 3,
  openStore: 4,
  count: 4,
  receive: 4,
  move: 3,
  fillCommitted: 1,
  deleteProduct: 1,
  moveRelease: 2,
  changeTax: 1,
  changeRates: 3,
  erase: 2,
  restore: 1,
  release: 30,
  endReview: 6,
  finalizeUpgrade: 1,
}

const names = Object.entries(weights).flatMap(([name, weight]) =>
  Array<EventName>(weight).fill(name as EventName),
)

/** The steps of a story. A step is an event that could happen, whether or not the product refuses it. */
export const stepsPerStory = 200

/**
 * Tells the story of a seed, and returns it. Half of the stories begin before the upgrade is finalized.
 * @param happened Gets the names of the events that took effect.
 */
export function tellStory(seed: number, happened = new Set<EventName>()): Story {
  const random = seededRandom(seed).fork('shop')
  const story = new Story(seed, {
    supplied: 4 + random.below(12),
    ...(random.chance(0.5) && { gifts: 1 + random.below(4) }),
    isInZloty: random.chance(0.3),
    isUpgrading: seed % 2 === 0,
  })
  for (let step = 0; step < stepsPerStory;) {
    const event = story.draw(names)
    if (event.plan !== null) step += 1
    if (story.apply(event)) happened.add(event.name)
  }
  for (const id of story.books.orders.keys()) story.explain(() => story.past.check(story.shop.get(id)))
  return story
}

/** Starts a node on the rows that a story has left, and settles all its orders in the admin. */
export async function settleStory(story: Story, habit: 'insists' | 'givesUp'): Promise<void> {
  const { voter } = story.shop
  await using running = await startStoredShop(
    toStoredShop(voter.shop['connection'].serialize()),
    voter.nextTimeMs,
  )
  const admin = await AdminClient.at(running.testNode)
  const problem = await settleOrders(running.testNode, admin, [...story.books.orders.keys()], habit)
  story.explain(() => demand('buttons', problem === null, `${problem}`))
}
