import type { Context } from 'hono'

/**
 * Returns the first value of each query parameter. Hono's own type allows `undefined` values, only to say
 * that a name may be absent.
 */
export function getQueryValues({ req }: Context): Record<string, string> {
  return req.query() as Record<string, string>
}
