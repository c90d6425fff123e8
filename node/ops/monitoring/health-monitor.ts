import { formatDuration } from '#util/durations.ts'
import type { Environment } from '#util/environment.ts'
import { every } from '#util/timing.ts'
import type { ClusterEvents } from './events.ts'
import type { Health } from './health.ts'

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

type HealthMonitorOptions = Environment & { clusterEvents: ClusterEvents; cluster: { health(): Health } }

/**
 * Returns a key that identifies an incident: the kind and nodes of the worst issue, or else the health state.
 */
function toIncidentKey({ state, troubles: [worst] }: Health): string {
  return state === 'troubled' ? `${worst?.kind} ${worst?.nodes.join(' ')}` : state
}

/** Logs lasting changes of the cluster's health. */
export function createHealthMonitor({ clock, clusterEvents, cluster, logger }: HealthMonitorOptions) {
  let polledAtMs = 0
  let current = 'well'
  let sinceMs = 0
  /** The key of the last incident logged. */
  let logged = 'well'

  /**
   * Checks the cluster's health. Logs a problem once it has lasted `incidentAfterMs`, and its end
   * immediately.
   */
  function poll(): void {
    const health = cluster.health()
    const nowMs = clock.monotonicMs()
    const hasStalled = nowMs - polledAtMs > stallThresholdMs
    polledAtMs = nowMs
    // Don't treat being outside a cluster as an incident here, because `Discovery` already logs the reason.
    const isOutside = health.troubles[0]?.kind === 'not-a-member'
    const incident = isOutside ? 'well' : toIncidentKey(health)
    if (incident !== current) onIncidentChanged(incident, nowMs)
    if (incident === logged) return
    if (hasStalled) sinceMs = nowMs
    if (incident === 'well' || nowMs - sinceMs >= incidentAfterMs) logIncident(incident, health)
  }

  function onIncidentChanged(incident: string, nowMs: number): void {
    if (logged === 'waiting') {
      const sentence = `Orders resumed after ${formatDuration(nowMs - sinceMs)}.`
      clusterEvents.record({ kind: 'orders-taken', node: null, sentence })
      logged = 'resumed'
    }
    current = incident
    sinceMs = nowMs
  }

  function logIncident(incident: string, { state, sentence, remedy }: Health): void {
    logged = incident
    const text = remedy === null ? sentence : `${sentence} ${remedy}`
    if (incident === 'waiting') clusterEvents.record({ kind: 'orders-waiting', node: null, sentence }, text)
    else if (incident === 'well') logger.info({ state }, sentence)
    else logger.warn({ state }, text)
  }

  return {
    start(): void {
      every(clock, pollIntervalMs, poll)
    },
  }
}
