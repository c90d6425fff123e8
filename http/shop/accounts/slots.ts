/** What other features can add to the pages of an account. */

import type { Contact } from '#crdt/order-details.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { CustomerVisit } from './storefront/components.ts'

/** Fills in the form of a new address. The first address that a part finds is used. */
export const addressDefaults = defineSlot<{
  readonly find: (visit: CustomerVisit) => Promise<Contact | undefined>
}>()
