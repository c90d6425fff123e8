import type { AppContext } from '#http/core/context.ts'
import type { ShopProfile } from '#node/ops/alerts/port.ts'

/**
 * Returns the shop's name, admin URL and owners' addresses, for alert emails. An owner who has not yet
 * accepted the invitation is left out.
 */
export function readShopProfile({ branding, people, adminUrl }: AppContext): ShopProfile {
  const owners = people.list().filter(({ role, joinedAt }) => role === 'owner' && joinedAt !== null)
  return { name: branding.brand.name, url: adminUrl, owners: owners.map((owner) => owner.email) }
}
