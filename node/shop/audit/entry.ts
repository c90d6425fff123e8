import { z } from 'zod'
import { actorSchema } from '#util/actor.ts'
import { auditedSchema } from '#util/audit.ts'
import { createSearchPageSchema, text } from '#util/id-schemas.ts'

/** An entry of the audit log. It never holds a secret, or the personal data of a customer. */
const auditEntrySchema = z.object({ at: text(), actor: actorSchema, ...auditedSchema.shape })
/** Who did what, and when. */
export type AuditEntry = z.infer<typeof auditEntrySchema>

/** A query. Filters are combined with AND. */
export const auditQuerySchema = z.object({
  /** Words that must each be part of the actor's name, the action, the subject or a change, ignoring case. */
  q: text().max(200).optional(),
  /** The kind of thing that the action applies to, such as `order` for `order.refunded`. */
  type: text().max(40).optional(),
  /** Bounds on `at` (RFC 3339, UTC, milliseconds): `from` is inclusive, `to` exclusive. */
  from: text().max(40).optional(),
  to: text().max(40).optional(),
  limit: z.int().min(1).max(200),
  cursor: text().max(200).optional(),
})
/** A query for a page of entries, newest first. */
export type AuditQuery = z.infer<typeof auditQuerySchema>

/** A page of entries. A long search may return a short page that still has a `next`. */
export const auditPageSchema = createSearchPageSchema(auditEntrySchema)
/** A page of the audit log. */
export type AuditPage = z.infer<typeof auditPageSchema>
