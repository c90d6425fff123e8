/**
 * Matches the routes for staff and operators. Test it on route patterns, not on raw URLs, which can spell one path in many
 * ways.
 */
const forOperators = /^\/(metrics|cluster|admin|api\/cluster|api\/admin)(\/|$)/
const forProbes = /^\/(healthz|readyz)$/

/** Returns whether a route is for staff or operators, and so is not served on a port for shoppers only. */
export function isForOperators(path: string): boolean {
  return forOperators.test(path)
}

/** Returns whether a route carries shoppers' traffic: neither an operator's route nor a health probe. */
export function isForShoppers(path: string): boolean {
  return !isForOperators(path) && !forProbes.test(path)
}
