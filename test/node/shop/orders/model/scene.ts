/** What the files of events share. Each event is a function from a scene to a plan. */

import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import type { EventOf } from '#node/shop/orders/ledger/events.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CommandBody } from '#test/fixtures/stores.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { ModelOrder } from './model-order.ts'
import type { Stage } from './stage.ts'

/** The order that an event is about, as the product and the model have it. */
export type Scene = {
  readonly stage: Stage
  readonly random: SeededRandom
  readonly order: OrderRecord
  readonly model: ModelOrder
  /** A reference that no other event has. */
  readonly key: string
  /** An amount of money, which is often what is due. */
  readonly amount: number
}

/** Returns the event of one of these kinds that a command has added to the scene's order, if any. */
export type FindAdded = <Kind extends EntryKind>(...kinds: Kind[]) => EventOf<Kind> | undefined

export type Plan = {
  /** Absent if the event is no command, so that `record` does all its work. */
  readonly command?: CommandBody
  /** Whether the command records what has already happened, and so must succeed. */
  readonly isFact?: boolean
  /** Enters the command into the model, if it has succeeded. */
  readonly record?: (findAdded: FindAdded) => void
  /** Plans what follows at once, if the command has succeeded. */
  readonly next?: () => Plan | null
}

/** Plans each event of a table. An event that can't happen in a scene returns null. */
export type Events = Record<string, (scene: Scene) => Plan | null>

export function transition({ order, key }: Scene, change: OrderChange): CommandBody {
  return { kind: 'order.transition', order: order.id, reference: key, ...change }
}

/** Returns the index of the line that has the units of a variant. */
export function findLine(order: OrderRecord, name: string): number {
  const { quantities } = getRemainder(order)
  const line = order.lines.findIndex(({ variant }, at) => variant === name && quantities[at]! > 0)
  return line >= 0 ? line : order.lines.findLastIndex(({ variant }) => variant === name)
}

/** Plans an event for a random one of `items`, unless there is none. */
export function withOne<Item>(
  { random }: Scene,
  items: Iterable<Item>,
  plan: (item: Item) => Plan | null,
): Plan | null {
  const all = [...items]
  return all.length === 0 ? null : plan(random.pick(all))
}

/** Removes an item that a list has. */
export function pull<Item>(list: Item[], item: Item): void {
  list.splice(list.indexOf(item), 1)
}
