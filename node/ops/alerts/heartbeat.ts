import type { Core } from '#node/core/core.ts'
import { minuteMs } from '#util/durations.ts'
import { Duty } from './duty.ts'
import type { AlertPorts } from './port.ts'

/**
 * Requests the operator's `--heartbeat-url` every minute, so that a monitor elsewhere notices when that
 * stops.
 */
export class HeartbeatSender {
  readonly duty: Duty
  readonly #context: Core & AlertPorts
  readonly #intervalMs: number
  #sentAtMs = -Infinity

  constructor(context: Core & AlertPorts) {
    this.#context = context
    this.#intervalMs = Math.min(minuteMs, context.alertAfterMs)
    this.duty = new Duty(context, {
      name: 'ping',
      isAble: () => context.heartbeatUrl() !== null,
      retryDelays: { minMs: this.#intervalMs / 4, maxMs: this.#intervalMs },
      failureMessage: 'the request to --heartbeat-url failed; retrying',
    })
  }

  /** Sends a heartbeat if one is due from this node and `isWithheld` is false. */
  poll(isWithheld: boolean): void {
    const { clock } = this.#context
    this.duty.poll(!isWithheld, async () => {
      const nowMs = clock.monotonicMs()
      if (nowMs - this.#sentAtMs < this.#intervalMs) return null
      const error = await this.send()
      if (error === null) this.#sentAtMs = nowMs
      return error
    })
  }

  /**
   * Sends one heartbeat. Returns null on success, or else an error text that contains no part of the secret
   * URL.
   */
  async send(): Promise<string | null> {
    const { heartbeatUrl, metrics, post } = this.#context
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
}
