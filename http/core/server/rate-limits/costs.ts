import type { CountBudget, TimeBudget } from './budgets.ts'

/**
 * What one request is charged, besides the measured time of its handler's synchronous part and the size of
 * its response.
 */
export type Cost = {
  readonly budget: TimeBudget
  /**
   * A fixed charge in milliseconds. It estimates unmeasured work: code after an `await`, and work on other
   * members.
   */
  readonly ms: number
  /**
   * The extra time that is charged if the handler throws. It has no effect on `shopper` endpoints, which
   * return their errors as responses.
   */
  readonly failureMs?: number
  /** A rate limit on the number of operations, against which the request also counts. */
  readonly counts?: CountBudget
}

const remote = { budget: 'shop', ms: 1 } as const

/** The costs that several routes share. */
export const costs = {
  /** Reads only this node's memory or disk. */
  local: { budget: 'shop', ms: 0.2 },
  /**
   * Sends a request to another node: the one that is responsible for the shopper's cart, or a voting member.
   */
  remote,
  /** Lists or searches products. */
  search: { budget: 'search', ms: 0.2 },
  file: { budget: 'files', ms: 0.1 },
  /** Serves operators, whom a flood of shoppers' requests must not lock out. */
  system: { budget: 'system', ms: 0.2 },
  /** Lists orders. It costs more, because one page of orders can be 2 MB. */
  orderList: { budget: 'shop', ms: 10 },
  /**
   * Places an order. It has no `counts`, because the number of orders is limited separately, in a way that
   * exempts retries. It has no `failureMs`, so that shoppers are not penalized for orders that fail because a
   * product has just sold out.
   */
  order: { budget: 'shop', ms: 3 },
  cartChange: { ...remote, counts: 'cartChanges' },
  accountChange: { ...remote, counts: 'accountChanges' },
  /** Hashes a password. */
  password: { ...remote, counts: 'passwords' },
} as const satisfies Readonly<Record<string, Cost>>
