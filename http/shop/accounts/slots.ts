/** What other features can add to the pages of an account. */

import type { Contact } from '#crdt/order-details.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { CustomerVisit } from './storefront/components.ts'

/**
 * A slot through which other features prefill the form for a new address. The first address that any `find`
 * returns is used.
 */
export const addressDefaults = defineSlot<{
  readonly find: (visit: CustomerVisit) => Promise<Contact | undefined>
}>()
