import { defineAdminSlot } from '#http/core/ui/html-slots.ts'

/** The buttons beside the heading of the mailing list in the admin. */
export const subscriberActions = defineAdminSlot()
