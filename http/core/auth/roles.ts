import { jobRoles, roles, type Role, type Staff } from '#util/staff.ts'
import { normalizeUnicode } from '#util/unicode.ts'

export { jobRoles, roles, type Role, type Staff }

/** The name recorded for a user of the admin token who gives no name. */
export const defaultAdminName = 'admin'

/** Returns the identity of somebody who has the admin token. */
export function toTokenStaff(name: string | null): Staff {
  const id = defaultAdminName
  return { kind: 'admin-token', id, name: name ?? defaultAdminName, role: 'operator', ends: null }
}

/** Phones type ’ or ‘ for an apostrophe. Catalan and Japanese names have · and ・, and Persian ones U+200C. */
const namePattern = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} .,'’‘·・\u200C_@-]{0,59}$/u
/** Returns the normalized staff name, or null if `raw` is not a valid name. */
export function parseStaffName(raw: string | undefined): string | null {
  if (raw === undefined) return null
  const name = normalizeUnicode(raw, 'NFC').trim()
  return namePattern.test(name) ? name : null
}

const owners = ['owner', 'operator'] as const
const managers = [...owners, 'manager'] as const

/**
 * The roles that have each permission. The catalog role cannot read orders, because they contain personal
 * data.
 */
export const rolesByPermission = {
  'catalog:read': roles,
  'catalog:write': [...managers, 'catalog'],
  // See what variants cost the shop. Every role that may write products has it, so that no form hides a cost
  // from somebody who can save that form.
  'costs:read': [...managers, 'catalog', 'accountant', 'orders', 'reader'],
  'stock:read': roles,
  // The role `orders` has it, so that a till or an ERP records its orders and its stock with one key.
  'stock:write': [...managers, 'catalog', 'packer', 'orders'],
  // Packers may not read discount codes, because anybody who sees a code can redeem it.
  'discounts:read': [...managers, 'catalog', 'accountant', 'orders', 'reader'],
  'discounts:write': [...managers, 'catalog'],
  // The settings permissions cover the seller's official statements: checkout settings, legal settings and
  // content pages. Orders, emails and invoices quote them.
  'settings:read': roles,
  'settings:write': managers,
  'orders:read': [...managers, 'packer', 'accountant', 'orders', 'reader'],
  // Create, edit, correct and cancel orders.
  'orders:write': [...managers, 'orders'],
  // Ship orders, cancel shipments, and write notes on orders.
  'shipments:write': [...managers, 'packer', 'orders'],
  // Record payments, refunds and credits, and issue invoices.
  'payments:write': [...managers, 'accountant', 'orders'],
  // Correct, replace, close and import gift cards. Issuing and debiting one records a payment.
  'gift-cards:write': managers,
  // Read invoices, sales figures, refund previews, the month-end report and the export of orders.
  'finances:read': [...managers, 'accountant', 'orders', 'reader'],
  // Read customers, their carts, withdrawals and emails, and the event feed.
  'customers:read': [...managers, 'accountant', 'orders', 'reader'],
  'customers:write': [...managers, 'orders'],
  'customers:erase': owners,
  'audit:read': owners,
  // Change one's own name, password and passkeys.
  profile: roles,
  system: owners,
} as const satisfies { readonly [permission: string]: readonly Role[] }

/**
 * The permission that a staff route requires. `system` covers staff, API keys, payment methods, the cluster,
 * backups, webhooks and snippets.
 */
export type Permission = keyof typeof rolesByPermission

/** Returns whether a staff member's role has a permission. */
export function hasPermission({ role }: Pick<Staff, 'role'>, permission: Permission): boolean {
  return rolesByPermission[permission].some((allowed) => allowed === role)
}

/** For each read permission, the write permissions that the forms on its pages require. */
const writePermissions: { readonly [permission in Permission]?: readonly Permission[] } = {
  'catalog:read': ['catalog:write'],
  'stock:read': ['stock:write'],
  'discounts:read': ['discounts:write'],
  'settings:read': ['settings:write'],
  'orders:read': ['orders:write', 'shipments:write', 'payments:write'],
  'finances:read': ['payments:write'],
  'customers:read': ['customers:write'],
}

/** Returns whether a staff member can change nothing on a page that needs `permission`. */
export function isReadOnly(staff: Staff, permission: Permission): boolean {
  return !(writePermissions[permission] ?? [permission]).some((write) => hasPermission(staff, write))
}
