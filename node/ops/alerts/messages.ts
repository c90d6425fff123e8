import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'

/** The most troubles that a message or a notice lists. The most severe come first. */
export const troublesMax = 30
/** The length limit of a trouble's sentence and of its remedy, in characters. */
export const troubleTextLengthMax = 1_000
/** The most addresses that get alerts. */
export const recipientsMax = 110

const count = z.int().min(0)
const key = text().max(150)
const node = text().max(100)

const troubleSchema = z.object({
  /** Identifies the trouble while its details change: its kind, and the node that it concerns. */
  key,
  sentence: text().max(troubleTextLengthMax),
  remedy: text().max(troubleTextLengthMax).nullable(),
  /** The node whose view this is. */
  seenBy: node,
})
/** A health issue, or its part that concerns one node. */
export type Trouble = z.infer<typeof troubleSchema>

const alertSchema = troubleSchema.extend({ sinceMs: z.int(), isNew: z.boolean() })
/** A trouble that has lasted. It `isNew` until somebody has been told. */
export type Alert = z.infer<typeof alertSchema>

/** Validates a notice. Its times are those of the calendar. */
export const noticeSchema = z.object({
  /** One more than that of the last notice that reached somebody. */
  sequence: count,
  /** How many notices with this `sequence` it has replaced. */
  revision: count,
  /** Random. The Message-IDs are derived from it. */
  id: text().max(32),
  atMs: z.int(),
  open: z.array(alertSchema).max(troublesMax),
  ended: z.array(alertSchema.extend({ untilMs: z.int() })).max(troublesMax),
  /** The addresses that it has yet to be sent to. */
  owed: z.array(text().max(254)).max(recipientsMax),
  /** Whether the SMTP server has accepted it for any address. */
  isTold: z.boolean(),
})
/** The content of one e-mail to the owners: all open alerts, and those that have ended since the last one. */
export type Notice = z.infer<typeof noticeSchema>

const versionSchema = noticeSchema
  .pick({ sequence: true, revision: true, id: true, isTold: true })
  .extend({ owedCount: count })
/** What tells the later of two notices. */
export type NoticeVersion = z.infer<typeof versionSchema>

const dutySchema = z.object({ failures: count, error: text().max(300).optional() })
/** How often in a row a member has failed at a duty, and why. */
export type DutyReport = z.infer<typeof dutySchema>

const alertsReportSchema = z.object({
  /** The keys of the troubles that the member sees now. */
  troubles: z.array(key).max(troublesMax).optional(),
  notice: versionSchema.optional(),
  /** Present if the member can send e-mail. */
  mail: dutySchema.optional(),
  /** Present if the member has `--heartbeat-url`. */
  ping: dutySchema.optional(),
})
/** A member's part in alerting. */
export type AlertsReport = z.infer<typeof alertsReportSchema>

/** Heartbeat field with a member's part in alerting. */
export const alertsHeartbeat = fields(heartbeatSchema, { alerts: alertsReportSchema.optional() })

/** Returns what a member's heartbeat only names: its notice, and the troubles that it has seen lately. */
export const alertDetailsRpc = rpc('alert-details', {
  request: z.object({}),
  response: z.object({ notice: noticeSchema.nullable(), troubles: z.array(troubleSchema).max(troublesMax) }),
})
