import { defineAdminSlot } from '#http/core/ui/html-slots.ts'

/** A slot in the preview of an erasure, for what staff should settle first. It receives the person's email. */
export const erasureWarnings = defineAdminSlot<string>()
