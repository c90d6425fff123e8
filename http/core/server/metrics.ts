import { Counter, Histogram, Registry, collectDefaultMetrics } from '@prometheus-io/client'
import { isForShoppers } from '#http/core/routes/audience.ts'
import type { RouteRecorder } from '#http/core/routes/options.ts'
import { problemKinds } from '#http/core/routes/problems.ts'
import type { NodeApi } from '#node/api.ts'
import { latencyBucketsSeconds, type Collector } from '#util/metrics.ts'

/** Collects the HTTP metrics, and renders them with those of the node and the process. */
export class RequestMetrics {
  readonly #node: NodeApi
  readonly #registry = new Registry()
  readonly #durations = new Histogram({
    name: 'souk_http_request_duration_seconds',
    help: 'Time from the arrival of a request until its response begins, by route.',
    labelNames: ['method', 'route', 'status'],
    buckets: latencyBucketsSeconds,
    registers: [this.#registry],
  })
  readonly #problems = new Counter({
    name: 'souk_http_problems_total',
    help: 'Responses with a problem document, by problem code.',
    labelNames: ['problem'],
    registers: [this.#registry],
  })
  /**
   * The Node.js process metrics. Created at the first scrape, because collecting them costs CPU time in the
   * background.
   */
  #process: Registry | null = null
  /** The recorder for requests that match no route. */
  readonly noRoute = this.route('*', '*')

  constructor(node: NodeApi) {
    this.#node = node
    // Start each counter at 0. Prometheus computes increases between samples, so it would otherwise miss the
    // first error.
    for (const problem of Object.keys(problemKinds)) this.#problems.inc({ problem }, 0)
  }

  /** Returns the recorder for a route. */
  route(method: string, path: string): RouteRecorder {
    const isShopperRoute = isForShoppers(path)
    const observe = (status: number, durationMs: number): void => {
      this.#durations.observe({ method, route: path, status }, durationMs / 1_000)
      if (!isShopperRoute) return
      this.#node.statsHistory.observeRequest(durationMs)
      if (status >= 500) this.#node.statsHistory.countFailure()
    }
    return { method, path, observe }
  }

  /**
   * Counts a request rejected before routing. The route label `refused` keeps it out of real routes'
   * latencies.
   */
  countRejection(status: number): void {
    this.#durations.observe({ method: '*', route: 'refused', status }, 0)
    if (status >= 500) this.#node.statsHistory.countFailure()
  }

  countProblem(problem: string): void {
    this.#problems.inc({ problem })
  }

  /** Returns a registry with all metrics, including those that `extra` reports. */
  scrape(extra: Collector): Registry {
    this.#process ??= createProcessMetrics()
    return Registry.merge([this.#node.metrics.scrape(extra), this.#registry, this.#process])
  }
}

/**
 * Creates the Node.js process metrics. They are sampled only once a second, to save CPU time on an idle node.
 */
function createProcessMetrics(): Registry {
  const register = new Registry()
  const intervalMs = 1_000
  collectDefaultMetrics({
    register,
    eventLoopMonitoringPrecision: intervalMs,
    eventLoopUtilizationTimeout: intervalMs,
  })
  // Remove the event loop lag statistics, which count the one-second sampling interval as lag.
  for (const name of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'])
    register.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`)
  return register
}
