/** The roles that an API key can have. */
export const roles = ['operator', 'catalog', 'orders', 'reader'] as const
/** The role of an API key. */
export type Role = (typeof roles)[number]

/** An authenticated staff member or integration. `name` appears in change histories. */
export type Staff = {
  readonly name: string
  readonly role: Role
  /** When the API key expires (RFC 3339), or null if it never does. */
  readonly ends: string | null
}

/** The name recorded for a user of the admin token who gives no name. */
export const defaultAdminName = 'admin'

const namePattern = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} .,'_@-]{0,59}$/u
/** Checked before Unicode normalization, which takes quadratic time on long runs of combining marks. */
const rawLengthMax = 500

/** Returns the normalized staff name, or null if `raw` is not a valid name. */
export function parseStaffName(raw: string | undefined): string | null {
  if (raw === undefined || raw.length > rawLengthMax) return null
  const name = raw.normalize('NFC').trim()
  return namePattern.test(name) ? name : null
}

/** Patterns for the path segment after `/api/`, `/admin/` or `/api/admin/`. Only operators may use an unlisted one. */
const areas = {
  catalog: /^(products|new|bulk|pictures|import|imports|export|history|synonyms|shop|pages|search)$/,
  // The empty segment is the admin dashboard.
  orders: /^(|orders|accounts|carts|events)$/,
} as const
type Area = keyof typeof areas

/** The catalog role cannot read orders, because they contain personal data. */
const permissions: {
  readonly [role in Role]: { readonly sees: readonly Area[]; readonly changes: readonly Area[] }
} = {
  operator: { sees: ['catalog', 'orders'], changes: ['catalog', 'orders'] },
  catalog: { sees: ['catalog'], changes: ['catalog'] },
  orders: { sees: ['catalog', 'orders'], changes: ['orders'] },
  reader: { sees: ['catalog', 'orders'], changes: [] },
}

/** This page is only a form, so opening it requires write permission. */
const formPath = '/admin/new'

/** Returns the roles that may use a route. This is the single source of role-based access control. */
export function rolesFor(method: string, path: string): readonly Role[] {
  const segment = /^(?:\/api)?(?:\/admin)?\/?([^/]*)/.exec(path)?.[1] ?? ''
  const area = (Object.keys(areas) as Area[]).find((name) => areas[name].test(segment))
  if (area === undefined) return ['operator']
  const right = method.toLowerCase() === 'get' && path !== formPath ? 'sees' : 'changes'
  return roles.filter((role) => permissions[role][right].includes(area))
}
