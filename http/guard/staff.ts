/** The people and programs that work for the shop, and what their roles allow. */

export const roles = ['operator', 'catalog', 'orders', 'reader'] as const
export type Role = (typeof roles)[number]

/** `name`: the one that histories show. */
export type Staff = {
  readonly name: string
  readonly role: Role
  /** When their key ends (RFC 3339); null: it doesn't. */
  readonly ends: string | null
}

/** Of somebody with the administrator token who gives no name. */
export const unnamed = 'admin'

const namePattern = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} .,'_@-]{0,59}$/u
/** Before normalizing, which takes quadratic time for long runs of marks. */
const typedLengthMax = 500

/** Null for a text that can't be a name. */
export function staffName(raw: string | undefined): string | null {
  if (raw === undefined || raw.length > typedLengthMax) return null
  const name = raw.normalize('NFC').trim()
  return namePattern.test(name) ? name : null
}

/** Patterns for the path segment after `/api/`, `/admin/` or `/api/admin/`. Only operators may use an unlisted one. */
const parts = {
  catalog: /^(products|new|bulk|pictures|import|imports|export|history|synonyms|shop|pages|search)$/,
  // The first page of the back office has no such word.
  orders: /^(|orders|accounts|carts|events)$/,
} as const
type Part = keyof typeof parts

/** Nobody sees an order without a reason: it has a name and an address. */
const rights: {
  readonly [role in Role]: { readonly sees: readonly Part[]; readonly changes: readonly Part[] }
} = {
  operator: { sees: ['catalog', 'orders'], changes: ['catalog', 'orders'] },
  catalog: { sees: ['catalog'], changes: ['catalog'] },
  orders: { sees: ['catalog', 'orders'], changes: ['orders'] },
  reader: { sees: ['catalog', 'orders'], changes: [] },
}

/** It is nothing but a form. */
const formPath = '/admin/new'

/** The roles that may use an endpoint, open a page or send its form. No other place decides this. */
export function rolesFor(method: string, path: string): readonly Role[] {
  const word = /^(?:\/api)?(?:\/admin)?\/?([^/]*)/.exec(path)?.[1] ?? ''
  const part = (Object.keys(parts) as Part[]).find((name) => parts[name].test(word))
  if (part === undefined) return ['operator']
  const right = method.toLowerCase() === 'get' && path !== formPath ? 'sees' : 'changes'
  return roles.filter((role) => rights[role][right].includes(part))
}
