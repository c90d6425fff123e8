import type { AppContext } from '#http/core/context.ts'
import type { ShopProfile } from '#node/ops/alerts/port.ts'

/** Returns what alerts need of the shop. An invited owner counts only after joining. */
export function readShopProfile({ branding, people, adminUrl }: AppContext): ShopProfile {
  const owners = people.list().filter(({ role, joinedAt }) => role === 'owner' && joinedAt !== null)
  return { name: branding.brand.name, url: adminUrl, owners: owners.map(({ email }) => email) }
}
