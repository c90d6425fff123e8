import { formatDuration } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { every } from '#util/timing.ts'
import type { ClusterEvents } from './events.ts'
import type { Health } from './health.ts'
import type { StatusReporter } from './status.ts'

const pollIntervalMs = 500
/**
 * A gap this long between health checks means that the process was paused, so `incidentAfterMs` starts over.
 */
const stallThresholdMs = 4 * pollIntervalMs
/**
 * How long a health problem must last to be logged. Longer than an election, restart or failure detection
 * takes.
 */
const incidentAfterMs = 10_000

type HealthMonitorOptions = Environment & { clusterEvents: ClusterEvents; status: StatusReporter }

/**
 * Returns a key that identifies an incident: the kind and nodes of the worst issue, or else the health state.
 */
function toIncidentKey({ state, troubles: [worst] }: Health): string {
  return state === 'troubled' ? `${worst?.kind} ${worst?.nodes.join(' ')}` : state
}

/** Logs lasting changes of the cluster's health. */
export class HealthMonitor {
  readonly #options: HealthMonitorOptions
  #polledAtMs = 0
  #incident = 'well'
  #sinceMs = 0
  /** The key of the last incident logged. */
  #logged = 'well'

  constructor(options: HealthMonitorOptions) {
    this.#options = options
  }

  start(): void {
    every(this.#options.clock, pollIntervalMs, () => this.#poll())
  }

  /**
   * Checks the cluster's health. Logs a problem once it has lasted `incidentAfterMs`, and its end
   * immediately.
   */
  #poll(): void {
    const health = this.#options.status.health()
    const nowMs = this.#options.clock.monotonicMs()
    const hasStalled = nowMs - this.#polledAtMs > stallThresholdMs
    this.#polledAtMs = nowMs
    // Don't treat being outside a cluster as an incident here, because `Discovery` already logs the reason.
    const isOutside = health.troubles[0]?.kind === 'not-a-member'
    const incident = isOutside ? 'well' : toIncidentKey(health)
    if (incident !== this.#incident) this.#onIncidentChanged(incident, nowMs)
    if (incident === this.#logged) return
    if (hasStalled) this.#sinceMs = nowMs
    if (incident === 'well' || nowMs - this.#sinceMs >= incidentAfterMs) this.#logIncident(incident, health)
  }

  #onIncidentChanged(incident: string, nowMs: number): void {
    const { clusterEvents } = this.#options
    if (this.#logged === 'waiting') {
      const sentence = `Orders resumed after ${formatDuration(nowMs - this.#sinceMs)}.`
      clusterEvents.record({ kind: 'orders-taken', node: null, sentence })
      this.#logged = 'resumed'
    }
    this.#incident = incident
    this.#sinceMs = nowMs
  }

  #logIncident(incident: string, { state, sentence, remedy }: Health): void {
    const { logger, clusterEvents } = this.#options
    this.#logged = incident
    const text = remedy === null ? sentence : `${sentence} ${remedy}`
    if (incident === 'waiting') clusterEvents.record({ kind: 'orders-waiting', node: null, sentence }, text)
    else if (incident === 'well') logger.info({ state }, sentence)
    else logger.warn({ state }, text)
  }
}
