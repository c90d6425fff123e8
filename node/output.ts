/** Keeps a cluster that is not the live shop from sending e-mails and HTTP requests. */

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

/** Returns the ports behind the node's fence, which `getFence` returns once the node exists. */
export function guardOutput({ smtp, post }: OutputPorts, getFence: () => TimelineFence): OutputPorts {
  // The mailer notices a reload by the identity of the client.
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
