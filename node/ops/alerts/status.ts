import type { MailProblem } from '#node/shop/mail/status.ts'
import type { Trouble } from './messages.ts'

/** The state of alerting: who gets alerts, which nodes can send them, and which alerts are open. */
export type AlertStatus = {
  /** `--alert-after`. */
  readonly afterMs: number
  readonly recipients: readonly string[]
  /** The live nodes that can send email. */
  readonly mailNodes: readonly string[]
  /** The live nodes that have `--heartbeat-url`. */
  readonly heartbeatNodes: readonly string[]
  /** When this cluster last sent a test alert, or null. */
  readonly testedAt: string | null
  readonly open: readonly (Omit<Trouble, 'seenBy'> & { readonly since: string })[]
  /**
   * The last alert, reminder or resolution email. `isSent` is true once the SMTP server has accepted it for
   * at least one address.
   */
  readonly lastNotice: { readonly at: string; readonly isSent: boolean } | null
}

/** The result of a test alert. */
export type AlertTest = {
  /** The node that sent it. */
  readonly node: string
  /** `problem` is null if the SMTP server accepted the email. */
  readonly mails: readonly {
    readonly to: string
    readonly problem: MailProblem | null
    readonly answer: string
  }[]
  /** Null if the node has no `--heartbeat-url`. */
  readonly heartbeat: { readonly error: string | null } | null
  /**
   * Whether the test was recorded, which completes its step in the setup checklist. That requires a primary,
   * and that the SMTP server accepted the email for every address.
   */
  readonly isRecorded: boolean
}
