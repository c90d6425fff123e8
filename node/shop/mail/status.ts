import { z } from 'zod'
import { deliverySchema, responseSchema, type ReaderState } from '#node/shop/events/delivery/delivery.ts'
import { audiences, type Audience } from './mail.ts'

/** How many undeliverable emails are remembered per reader, so that staff can send them again. */
export const failedMailsMax = 50

/** The reasons why an attempt fails. The README describes them. */
export const mailProblems = [
  'no-smtp',
  'no-sender',
  'connection',
  'tls',
  'login',
  'sender',
  'policy',
  'deferred',
  'content',
  'recipient',
  'limit',
  'copy',
] as const
/** The reason why an attempt failed. */
export type MailProblem = (typeof mailProblems)[number]

/** How an attempt ended. It contains no email address. `problem` is null if the server accepted it. */
export const mailResultSchema = responseSchema.extend({ problem: z.enum(mailProblems).nullable() })
/** How an attempt ended. */
export type MailResult = z.infer<typeof mailResultSchema>

/** One attempt to send an email. */
export const mailDeliverySchema = deliverySchema.extend({
  ...mailResultSchema.shape,
  audience: z.enum(audiences),
})
/** One attempt to send an email. */
export type MailDelivery = z.infer<typeof mailDeliverySchema>

/** The state of email in the whole cluster. */
export type MailStatus = {
  /** True once any node has started with an SMTP server. Only events after that moment get emails. */
  readonly isOn: boolean
  /** The nodes that responded, and whether each has an SMTP server. */
  readonly nodes: readonly { readonly node: string; readonly hasSmtp: boolean }[]
  /** The queue of each audience. Empty while email is off, or the primary does not respond. */
  readonly queues: readonly { readonly audience: Audience; readonly state: ReaderState }[]
  /** Why emails are waiting, or null if nothing has failed since the last success. */
  readonly problem: MailProblem | null
  /** Recent attempts, newest first. */
  readonly deliveries: readonly MailDelivery[]
}
