import type { MemberId } from '../../kit/ids.ts'

/** A cart as the node that holds it sees it. */
export type Copy = {
  readonly self: MemberId
  /** The user's server set. */
  readonly set: readonly MemberId[]
  readonly home: MemberId | null
  readonly hash: string
  /** The content that each member is known to have. */
  readonly delivered: { readonly [member: string]: string }
}

/** Members of the set, without this one, that are not known to have this content. */
export function lackingIt({ self, set, hash, delivered }: Omit<Copy, 'home'>): MemberId[] {
  return set.filter((member) => member !== self && delivered[member] !== hash)
}

/** Disks of the set that have this content, this one included if it is in the set. */
export function disksWith(copy: Omit<Copy, 'home'>): number {
  return copy.set.length - lackingIt(copy).length
}

/** For so many sync intervals a node leaves a cart to others: the home comes first, then the set in its order, then the rest. */
export function rankOf({ self, set, home }: Pick<Copy, 'self' | 'set' | 'home'>): number {
  const order = [...new Set(home === null ? set : [home, ...set])]
  const place = order.indexOf(self)
  return place < 0 ? order.length : place
}

/**
 * A node sends a cart when somebody lacks it, and otherwise does nothing, whatever happened before. A node
 * outside the set forgets it once `wanted` disks and all live members of the set have it.
 */
export function decideDelivery(
  copy: Copy,
  wanted: number,
  isDead: (member: MemberId) => boolean,
): 'nothing' | 'send' | 'forget' {
  const lacking = lackingIt(copy)
  if (copy.set.includes(copy.self)) return lacking.length === 0 ? 'nothing' : 'send'
  const isSafe = disksWith(copy) >= Math.max(1, Math.min(wanted, copy.set.length))
  return isSafe && lacking.every(isDead) ? 'forget' : 'send'
}
