import type { NodeAddress } from '#node/core/cluster/member.ts'

/** The clients that a port serves. With --admin-http, the public port serves only shoppers. */
export type Audience = 'everybody' | 'shoppers'

/** What the `--https` port shows to anonymous clients. */
export type PublicAccess = {
  /** The origin of `--public-url`. Responses show it in place of the nodes' own URLs. */
  readonly origin: string
  /**
   * The value of `--public-paths`: which of `/cluster`, `/metrics` and `/docs` need no staff credentials at
   * this port.
   */
  readonly publicPaths: readonly string[]
}

type Port = { readonly publicAccess: PublicAccess | null }

/**
 * Matches the routes for staff and operators. Test it on route patterns, not on raw URLs, which can spell one
 * path in many ways.
 */
const forOperators = /^\/(metrics|cluster|admin|api\/cluster|api\/admin)(\/|$)/
const forProbes = /^\/(healthz|readyz|statusz)$/

/** Returns whether a route is for staff or operators, and so is not served on a port for shoppers only. */
export function isForOperators(path: string): boolean {
  return forOperators.test(path)
}

/** Returns whether a route carries shoppers' traffic: neither an operator's route nor a health probe. */
export function isForShoppers(path: string): boolean {
  return !isForOperators(path) && !forProbes.test(path)
}

/** The routes that each value of `--public-paths` stands for. */
const restricted = {
  '/cluster': /^\/(api\/)?cluster(\/|$)/,
  '/metrics': /^\/metrics$/,
  '/docs': /^\/(docs|openapi\.json)$/,
}

/** Returns whether a route that is otherwise open to everybody needs staff credentials at this port. */
export function isRestricted({ publicAccess }: Port, path: string): boolean {
  if (publicAccess === null) return false
  return Object.entries(restricted).some(
    ([name, routes]) => routes.test(path) && !publicAccess.publicPaths.includes(name),
  )
}

/**
 * Returns a node's address as this port shows it to shoppers. The `--https` port hides the node's own URL.
 */
export function toVisibleAddress({ publicAccess }: Port, address: NodeAddress): NodeAddress {
  return publicAccess === null ? address : { node: address.node, url: publicAccess.origin }
}
