import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { text } from '#util/id-schemas.ts'

/**
 * The most troubles (health issues) that a peer message or an alert email lists. The most severe come first.
 */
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
  /** The node that observed the trouble. */
  seenBy: node,
})
/** A health issue. An issue that concerns several nodes is split into one trouble per node. */
export type Trouble = z.infer<typeof troubleSchema>

const alertSchema = troubleSchema.extend({ sinceMs: z.int(), isNew: z.boolean() })
/**
 * A trouble that has lasted for `--alert-after`. `isNew` is true until an email about it has reached
 * somebody.
 */
export type Alert = z.infer<typeof alertSchema>

/**
 * Validates a notice (the content of one alert email). Its times are calendar times: cluster time plus
 * downtime.
 */
export const noticeSchema = z.object({
  /**
   * The sequence number of this alert email. It is one more than that of the last email that was delivered
   * to somebody.
   */
  sequence: count,
  /**
   * Counts how often the email with this `sequence` was replaced by a newer one before it could be
   * delivered.
   */
  revision: count,
  /** A random id, from which the Message-IDs of the emails are derived. */
  id: text().max(32),
  atMs: z.int(),
  open: z.array(alertSchema).max(troublesMax),
  ended: z.array(alertSchema.extend({ untilMs: z.int() })).max(troublesMax),
  /** The addresses to which the email still has to be sent. */
  owed: z.array(text().max(254)).max(recipientsMax),
  /** Whether the SMTP server has accepted the email for at least one address. */
  isTold: z.boolean(),
})
/** The content of one email to the owners: all open alerts, and those that have ended since the last one. */
export type Notice = z.infer<typeof noticeSchema>

const versionSchema = noticeSchema
  .pick({ sequence: true, revision: true, id: true, isTold: true })
  .extend({ owedCount: count })
/**
 * The fields of a notice (the content of an alert email) that decide which of two notices is newer. See
 * `isLater`.
 */
export type NoticeVersion = z.infer<typeof versionSchema>

const dutySchema = z.object({ failures: count, error: text().max(300).optional() })
/** How many times in a row a member has failed at a shared job (see `Duty`), and the last error. */
export type DutyReport = z.infer<typeof dutySchema>

const alertsReportSchema = z.object({
  /** The keys of the troubles that the member sees now. */
  troubles: z.array(key).max(troublesMax).optional(),
  notice: versionSchema.optional(),
  /** Present if the member can send email. */
  mail: dutySchema.optional(),
  /** Present if the member has `--heartbeat-url`. */
  ping: dutySchema.optional(),
})
/** A member's alerting state, as sent in its heartbeats. */
export type AlertsReport = z.infer<typeof alertsReportSchema>

/** The heartbeat field that carries a member's alerting state. */
export const alertsHeartbeat = fields(heartbeatSchema, { alerts: alertsReportSchema.optional() })

/**
 * Returns a member's latest alert email (`notice`), and the health issues that it has seen recently
 * (`troubles`). The member's heartbeat carries only the email's version and the issues' keys.
 */
export const alertDetailsRpc = rpc('alert-details', {
  request: z.object({}),
  response: z.object({ notice: noticeSchema.nullable(), troubles: z.array(troubleSchema).max(troublesMax) }),
})
