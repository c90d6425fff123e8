import type { Registry } from '@prometheus-io/client'
import { LatencyHistogram } from '../../node/util/metric.ts'
import type { Metric, Sample } from '../../node/util/metric.ts'
import type { NodeApi } from '../../node/api.ts'
import { isForShoppers } from './audience.ts'
import { problemKinds } from './problems.ts'

/** Latency and 5xx count across all routes for shoppers. */
class ShopperTraffic {
  readonly durations = new LatencyHistogram()
  failures = 0

  observe(status: number, durationMs: number): void {
    this.durations.add(durationMs)
    if (status >= 500) this.failures += 1
  }
}

/** A route's latency histograms, by status. */
export class Route {
  readonly method: string
  readonly path: string
  readonly #byStatus = new Map<number, LatencyHistogram>()
  readonly #toShoppers: ShopperTraffic | null

  constructor(method: string, path: string, toShoppers: ShopperTraffic | null) {
    this.method = method
    this.path = path
    this.#toShoppers = toShoppers
  }

  observe(status: number, durationMs: number): void {
    let durations = this.#byStatus.get(status)
    if (durations === undefined) this.#byStatus.set(status, (durations = new LatencyHistogram()))
    durations.add(durationMs)
    this.#toShoppers?.observe(status, durationMs)
  }

  samples(): Sample[] {
    const { method, path: route } = this
    return [...this.#byStatus].map(([status, value]) => ({
      labels: { method, route, status: String(status) },
      value,
    }))
  }
}

/** Collects the HTTP metrics, and renders them with those of the node and the process in the Prometheus text format. */
export class RequestMetrics {
  readonly #node: NodeApi
  readonly #version: string
  /** Created at the first scrape, because the library takes memory and its process metrics start observers. */
  #process: Promise<Registry> | null = null
  readonly toShoppers = new ShopperTraffic()
  /** Requests rejected before routing. They are separate, so that their zero duration does not distort the latencies. */
  readonly #refused = new Route('*', 'refused', null)
  readonly #routes = [this.#refused]
  /** Requests that match no route. */
  readonly noRoute = this.route('*', '*')
  /** The counters start at 0, because Prometheus misses the increase to the first value that it sees. */
  readonly #problems = new Map(Object.keys(problemKinds).map((name) => [name, 0]))

  constructor(node: NodeApi, version: string) {
    this.#node = node
    this.#version = version
  }

  /** Returns the metrics of a route, and creates them on first use. */
  route(method: string, path: string): Route {
    const known = this.#routes.find((route) => route.method === method && route.path === path)
    if (known !== undefined) return known
    const route = new Route(method, path, isForShoppers(path) ? this.toShoppers : null)
    this.#routes.push(route)
    return route
  }

  countRejection(status: number): void {
    this.#refused.observe(status, 0)
    if (status >= 500) this.toShoppers.failures += 1
  }

  countProblem(name: string): void {
    this.#problems.set(name, (this.#problems.get(name) ?? 0) + 1)
  }

  async text(more: readonly Metric[]): Promise<{ text: string; contentType: string }> {
    this.#process ??= processMetrics()
    const library = await this.#process
    const own = [...this.#node.metrics.all(), ...this.#collect(), ...more].map(formatMetric)
    const text = [...own, await library.metrics()].join('\n')
    return { text, contentType: library.contentType }
  }

  #collect(): Metric[] {
    const labels = { version: this.#version, node: this.#node.self.node }
    const problems = [...this.#problems].map(([problem, value]) => ({ labels: { problem }, value }))
    return [
      {
        type: 'gauge',
        name: 'souk_build_info',
        help: 'The running version.',
        samples: [{ labels, value: 1 }],
      },
      {
        type: 'histogram',
        name: 'souk_http_request_duration_seconds',
        help: 'Time from the arrival of a request until its response begins, by route.',
        samples: this.#routes.flatMap((route) => route.samples()),
      },
      {
        type: 'counter',
        name: 'souk_http_problems_total',
        help: 'Error responses, by problem type.',
        samples: problems,
      },
    ]
  }
}

/** Creates the default process metrics with slow sampling. The default timers would cost an idle node 0.5% of a core. */
async function processMetrics(): Promise<Registry> {
  const { Registry, collectDefaultMetrics } = await import('@prometheus-io/client')
  const register = new Registry()
  const seldomMs = 1_000
  collectDefaultMetrics({
    register,
    eventLoopMonitoringPrecision: seldomMs,
    eventLoopUtilizationTimeout: seldomMs,
  })
  // These metrics would report the sampling interval as event loop lag.
  for (const name of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'])
    register.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`)
  return register
}

function formatMetric({ type, name, help, samples }: Metric): string {
  const lines = samples.flatMap(({ labels = {}, value }) => {
    if (typeof value === 'number') return [formatSample(name, labels, value)]
    const buckets = value
      .cumulativeBuckets()
      .map(({ boundSeconds, count }) => [String(boundSeconds), count] as const)
    return [
      ...[...buckets, ['+Inf', value.count] as const].map(([le, count]) =>
        formatSample(`${name}_bucket`, { ...labels, le }, count),
      ),
      formatSample(`${name}_sum`, labels, value.sumSeconds),
      formatSample(`${name}_count`, labels, value.count),
    ]
  })
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ''].join('\n')
}

function formatSample(name: string, labels: NonNullable<Sample['labels']>, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}=${JSON.stringify(text)}`)
  return pairs.length === 0 ? `${name} ${value}` : `${name}{${pairs.join(',')}} ${value}`
}
