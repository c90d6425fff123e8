/** The slots through which other features extend the checkout. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { FormState, FormValues } from '#http/core/ui/forms/fields.ts'
import { defineVisitorSlot } from '#http/core/ui/html-slots.ts'

/** A slot in the checkout form, below the email address. */
export const checkoutContactFields = defineVisitorSlot<FormState>()

/**
 * A slot for callbacks that run after the checkout form has placed an order, which may still be pending. They
 * run again if the form is resubmitted. They must not throw or block.
 */
export const checkoutOrders = defineSlot<{
  readonly report: (
    request: AppRequest,
    form: { readonly typed: FormValues; readonly contact: Contact },
  ) => void
}>()
