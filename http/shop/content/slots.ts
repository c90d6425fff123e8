/** The slots (extension points) through which other features add to the frame of emails. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'

/** A link to a page of the storefront. */
export type MailLink = { readonly label: string; readonly path: string }

/** A slot for links in the footer of emails to customers, after the legal pages. */
export const mailFooterLinks = defineSlot<{
  readonly list: (shop: AppContext, buyer?: Contact) => readonly MailLink[]
}>()
