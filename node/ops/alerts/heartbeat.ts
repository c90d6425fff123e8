import type { Core } from '#node/core/core.ts'
import { minuteMs } from '#util/durations.ts'
import { createDuty } from './duty.ts'
import type { AlertPorts } from './port.ts'

/**
 * Requests the operator's `--heartbeat-url` every minute, so that a monitor elsewhere notices when that
 * stops.
 */
export function createHeartbeatSender(context: Core & AlertPorts) {
  const { alertAfterMs, clock, heartbeatUrl, metrics, post } = context
  let sentAtMs = -Infinity
  const intervalMs = Math.min(minuteMs, alertAfterMs)
  const duty = createDuty(context, {
    name: 'ping',
    isAble: () => heartbeatUrl() !== null,
    retryDelays: { minMs: intervalMs / 4, maxMs: intervalMs },
    failureMessage: 'the request to --heartbeat-url failed; retrying',
  })

  /**
   * Sends one heartbeat. Returns null on success, or else an error text that contains no part of the secret
   * URL.
   */
  async function send(): Promise<string | null> {
    const url = heartbeatUrl()
    if (url === null) return 'this node has no --heartbeat-url'
    const { status, text } = await post({ url, headers: { 'user-agent': 'Souk' }, body: '' })
    if (status !== null && status >= 200 && status < 300) return null
    metrics.add('heartbeat_requests_failed_total')
    // Keep the secret URL out of the error text. Omit the response body, which may repeat the URL, and redact
    // the URL and its host from a network error.
    if (status !== null) return `it responds with status ${status}`
    return text.replaceAll(url, '[URL]').replaceAll(new URL(url).hostname, '[host]')
  }

  return {
    send,
    duty,

    /** Sends a heartbeat if one is due from this node and `isWithheld` is false. */
    poll(isWithheld: boolean): void {
      duty.poll(!isWithheld, async () => {
        const nowMs = clock.monotonicMs()
        if (nowMs - sentAtMs < intervalMs) return null
        const error = await send()
        if (error === null) sentAtMs = nowMs
        return error
      })
    },
  }
}

/** The object that `createHeartbeatSender` returns. */
export type HeartbeatSender = ReturnType<typeof createHeartbeatSender>
