import { normalizeUnicode } from '../../../node/util/unicode.ts'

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
/** Returns the normalized staff name, or null if `raw` is not a valid name. */
export function parseStaffName(raw: string | undefined): string | null {
  if (raw === undefined) return null
  const name = normalizeUnicode(raw, 'NFC').trim()
  return namePattern.test(name) ? name : null
}

/** The roles that have each permission. The catalog role cannot read orders, because they contain personal data. */
export const rolesByPermission = {
  'catalog:read': roles,
  'catalog:write': ['operator', 'catalog'],
  'stock:write': ['operator', 'catalog'],
  // What the shop states as the seller: checkout settings, legal settings and content pages. Orders, emails and invoices repeat it.
  'settings:read': roles,
  'settings:write': ['operator'],
  'orders:read': ['operator', 'orders', 'reader'],
  // Create, edit, correct and cancel orders.
  'orders:write': ['operator', 'orders'],
  // Ship orders, cancel shipments, and write notes on orders.
  'shipments:write': ['operator', 'orders'],
  // Record payments, refunds and credits, and issue invoices.
  'payments:write': ['operator', 'orders'],
  // Invoices, sales figures, the month-end and the export of orders.
  'finances:read': ['operator', 'orders', 'reader'],
  'customers:read': ['operator', 'orders', 'reader'],
  'customers:write': ['operator', 'orders'],
  'customers:erase': ['operator'],
  'audit:read': ['operator'],
  system: ['operator'],
} as const satisfies { readonly [permission: string]: readonly Role[] }

/** The permission that a staff route requires. `system` covers the cluster, backups, API keys, webhooks and erasures. */
export type Permission = keyof typeof rolesByPermission

/** Returns whether a staff member's role has a permission. */
export function hasPermission({ role }: Staff, permission: Permission): boolean {
  return rolesByPermission[permission].some((allowed) => allowed === role)
}
