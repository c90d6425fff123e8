/** What other features can add to the pages of an account. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import { defineVisitorSlot } from '#http/core/ui/html-slots.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import type { CustomerVisit } from './storefront/components.ts'

/** A slot for the main column of an account's page, with which the page begins. */
export const accountSections = defineVisitorSlot<UserId>()

/**
 * A slot through which other features prefill the form for a new address. The first address that any `find`
 * returns is used.
 */
export const addressDefaults = defineSlot<{
  readonly find: (visit: CustomerVisit) => Promise<Contact | undefined>
}>()

/**
 * A slot through which other features learn that an account has a new email address, by a registration or a
 * change. `since` is the account's `sessionsSince`, which is the same again for a repeated request.
 */
export const newAddresses = defineSlot<{
  readonly report: (request: AppRequest & { readonly user: UserId }, since: LogIndex) => Promise<void>
}>()
