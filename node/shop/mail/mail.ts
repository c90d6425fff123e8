import { z } from 'zod'
import { runSchema, type Run } from '#node/shop/events/delivery/delivery.ts'
import type { FeedEvent } from '#node/shop/events/event.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/**
 * Who an email is for. Each audience reads the event feed separately, so retrying the merchant's email
 * never repeats the customer's, and vice versa.
 */
export const audiences = ['customer', 'merchant'] as const
/** Who an email is for. */
export type Audience = (typeof audiences)[number]

/** A file in an email. With `cid`, it is an image that the HTML shows as `cid:<cid>`. */
export type Attachment = {
  readonly cid?: string
  readonly filename: string
  readonly contentType: string
  readonly content: Uint8Array
}

/** An attachment that takes long to make. It is rendered for a delivery, but not for a preview. */
export type MailDocument = Pick<Attachment, 'filename'> & {
  /** Returns the files to attach. They may be in another format than `filename`, which a preview shows. */
  readonly render: () => Promise<readonly Attachment[]>
}

/** The content of an email. The mail module adds the sender's address and the Message-ID. */
export type Mail = {
  /** One address, without a display name. */
  readonly to: string
  /** The display name of the sender, such as the shop's name. */
  readonly senderName: string
  /** One address, without a display name. */
  readonly replyTo?: string
  readonly subject: string
  readonly text: string
  /** A complete HTML document. */
  readonly html: string
  readonly attachments: readonly Attachment[]
  readonly documents?: readonly MailDocument[]
  /** Set on the preview of an email that is out of date, and so is not sent. */
  readonly isObsolete?: true
  /**
   * Set on the alert that tells the owners that this cluster was replaced (by a restore or recovery) or is on
   * hold (waiting for `souk recover`). In those states the cluster sends no other email.
   */
  readonly isSentDespite?: 'replaced' | 'on-hold'
}

/**
 * Renders the email about an event, or returns null if the audience gets none. It has no side effects: a
 * sender calls it for each delivery attempt, and any node for a preview. If it rejects, the delivery is
 * retried. An email that is out of date is rendered only for a preview.
 */
export type ComposeMail = (event: FeedEvent, audience: Audience, purpose?: 'preview') => Promise<Mail | null>

/** Maximum length of an email address, in characters (RFC 5321). */
const mailAddressLengthMax = 254

/** The limits on emails to unverified addresses, unless the merchant sets others. */
export const defaultMailLimits = { unverifiedPerAddressMax: 10, unverifiedPerHourMax: 100 } as const
/** The highest value that the merchant may set for those limits. It bounds the limiter's memory. */
export const mailLimitMax = 100_000
const limitSchema = z.int().min(1).max(mailLimitMax).optional()

const mailSettingsSchema = z.object({
  /** The address that emails are sent from. Until it is set, emails wait. */
  senderAddress: text().max(mailAddressLengthMax).nullable(),
  /** The address that gets the merchant's copies, or null for no copies. */
  merchantAddress: text().max(mailAddressLengthMax).nullable(),
  unverifiedPerAddressMax: limitSchema,
  unverifiedPerHourMax: limitSchema,
})
/** The merchant's email addresses and limits. */
export type MailSettings = z.infer<typeof mailSettingsSchema>

/**
 * The setting that stores the merchant's email addresses. The SMTP server is a command-line flag instead,
 * because its URL contains a password, and settings end up in backups.
 */
export const mailSetting: Setting<MailSettings> = {
  name: 'mail',
  schema: mailSettingsSchema,
  initial: { senderAddress: null, merchantAddress: null },
}

/**
 * The current period of email delivery (its id, and the event after which it began), or null while email is
 * off. It is stored as a setting so that every node knows it.
 */
export const mailRunSetting: Setting<Run | null> = {
  name: 'mail-run',
  isAudited: false,
  schema: runSchema.nullable(),
  initial: null,
}
