/**
 * Keeps a cluster from sending emails and HTTP requests unless it is the live shop. It is not the live shop
 * if it was restored as a copy, if a newer cluster has replaced it, or if it is on hold because its data may
 * be old or cloned.
 */

import type { TimelineFence } from '#node/core/cluster/timelines/fencing.ts'
import type { MailPorts, SmtpClient } from '#node/shop/mail/port.ts'
import type { WebhookPorts } from '#node/shop/webhooks/port.ts'

type OutputPorts = Pick<MailPorts, 'smtp'> & Pick<WebhookPorts, 'post'>

const refusals = {
  copy: 'not sent, because this shop is a copy',
  replaced: 'not sent, because another cluster has replaced this one',
  'on-hold': 'not sent, because this shop is on hold',
}

const refusingClient: SmtpClient = {
  connectionsMax: null,
  send: async () => ({ failedAt: 'copy', status: null, text: refusals.copy }),
}

/**
 * Wraps the SMTP and HTTP ports, so that each send first asks `TimelineFence.permit` whether this cluster is
 * the live shop. `getFence` is a function because the fence exists only once the node is built.
 */
export function guardOutput({ smtp, post }: OutputPorts, getFence: () => TimelineFence): OutputPorts {
  // Return the same wrapper for the same SMTP client. The mailer detects reloaded settings by comparing
  // client objects, so a new wrapper would look like a reload.
  const guarded = new WeakMap<SmtpClient, SmtpClient>()
  const guard = ({ connectionsMax, send }: SmtpClient): SmtpClient => ({
    connectionsMax,
    async send(mail) {
      const refusal = await getFence().permit()
      return refusal === null || refusal === mail.isSentDespite
        ? await send(mail)
        : { failedAt: 'connection', status: null, text: refusals[refusal] }
    },
  })
  return {
    smtp() {
      const client = smtp()
      return getFence().isCopy() ? refusingClient : client && guarded.getOrInsertComputed(client, guard)
    },
    async post(request) {
      const refusal = await getFence().permit()
      return refusal === null ? await post(request) : { status: null, text: refusals[refusal] }
    },
  }
}
