/** What other features can add to the checkout. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppRequest } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { FormState, FormValues } from '#http/core/ui/forms/fields.ts'
import { defineVisitorSlot } from '#http/core/ui/html-slots.ts'

/** The checkout's form, below the e-mail address. */
export const checkoutContactFields = defineVisitorSlot<FormState>()

/**
 * The functions that are called when the form has become an order, which may still be pending, and again if
 * it is resubmitted. They must neither throw nor wait.
 */
export const checkoutOrders = defineSlot<{
  readonly report: (
    request: AppRequest,
    form: { readonly typed: FormValues; readonly contact: Contact },
  ) => void
}>()
