/** Who can act in the admin. */

/** The roles that a person can have. */
export const jobRoles = ['owner', 'manager', 'packer', 'catalog', 'accountant'] as const
/** The roles that an API key can have. `operator` may do what `owner` may. */
export const roles = [...jobRoles, 'operator', 'orders', 'reader'] as const
/** The role of a person or an API key. */
export type Role = (typeof roles)[number]

/** An authenticated staff member or integration. `name` appears in change histories. */
export type Staff = {
  readonly kind: 'person' | 'key' | 'admin-token' | 'extension'
  /** The id of the person or the API key, which is never reused. It is `admin` for the admin token. */
  readonly id: string
  readonly name: string
  readonly role: Role
  /** When the API key expires (RFC 3339), or null if it never does. */
  readonly ends: string | null
}
