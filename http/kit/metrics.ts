/** Metrics in the Prometheus text format: the replica's, the process's, and those of the HTTP side. */
import type { Registry } from '@prometheus-io/client'
import { Durations } from '../../node/kit/metric.ts'
import type { Metric, Sample } from '../../node/kit/metric.ts'
import type { Replica } from '../../node/api.ts'
import { isForShoppers } from './audience.ts'
import { problemKinds } from './problems.ts'

/** All answers to shoppers together. */
class AnswersToShoppers {
  readonly durations = new Durations()
  failures = 0

  answered(status: number, durationMs: number): void {
    this.durations.add(durationMs)
    if (status >= 500) this.failures += 1
  }
}

/** An endpoint or page, and how long its answers took. */
export class Route {
  readonly method: string
  readonly path: string
  readonly #byStatus = new Map<number, Durations>()
  readonly #toShoppers: AnswersToShoppers | null

  constructor(method: string, path: string, toShoppers: AnswersToShoppers | null) {
    this.method = method
    this.path = path
    this.#toShoppers = toShoppers
  }

  answered(status: number, durationMs: number): void {
    let durations = this.#byStatus.get(status)
    if (durations === undefined) this.#byStatus.set(status, (durations = new Durations()))
    durations.add(durationMs)
    this.#toShoppers?.answered(status, durationMs)
  }

  samples(): Sample[] {
    const { method, path: route } = this
    return [...this.#byStatus].map(([status, value]) => ({
      labels: { method, route, status: String(status) },
      value,
    }))
  }
}

export class RequestMetrics {
  readonly #replica: Replica
  readonly #version: string
  /** Created when first asked for: the library takes memory, and its process metrics start observers. */
  #process: Promise<Registry> | null = null
  readonly toShoppers = new AnswersToShoppers()
  /** Requests that were refused before their route was known. They take no time, so they must not count as fast answers. */
  readonly #refused = new Route('*', 'refused', null)
  readonly #routes = [this.#refused]
  /** Of requests to any other address. */
  readonly noRoute = this.route('*', '*')
  /** From 0 on, because Prometheus does not notice an increase to the first value that it sees. */
  readonly #problems = new Map(Object.keys(problemKinds).map((name) => [name, 0]))

  constructor(replica: Replica, version: string) {
    this.#replica = replica
    this.#version = version
  }

  /** The same one for the same words. */
  route(method: string, path: string): Route {
    const known = this.#routes.find((route) => route.method === method && route.path === path)
    if (known !== undefined) return known
    const route = new Route(method, path, isForShoppers(path) ? this.toShoppers : null)
    this.#routes.push(route)
    return route
  }

  refused(status: number): void {
    this.#refused.answered(status, 0)
    if (status >= 500) this.toShoppers.failures += 1
  }

  problem(name: string): void {
    this.#problems.set(name, (this.#problems.get(name) ?? 0) + 1)
  }

  async text(more: readonly Metric[]): Promise<{ text: string; contentType: string }> {
    this.#process ??= processMetrics()
    const library = await this.#process
    const own = [...this.#replica.metrics.all(), ...this.#own(), ...more].map(textOf)
    const text = [...own, await library.metrics()].join('\n')
    return { text, contentType: library.contentType }
  }

  #own(): Metric[] {
    const labels = { version: this.#version, node: this.#replica.self.node }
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
        help: 'From the arrival of a request until its answer begins, by route.',
        samples: this.#routes.flatMap((route) => route.samples()),
      },
      {
        type: 'counter',
        name: 'souk_http_problems_total',
        help: 'Requests answered with a problem document, by name.',
        samples: problems,
      },
    ]
  }
}

/** Those of the library, without what its timers would cost an idle node: half a percent of a core. */
async function processMetrics(): Promise<Registry> {
  const { Registry, collectDefaultMetrics } = await import('@prometheus-io/client')
  const register = new Registry()
  const seldomMs = 1_000
  collectDefaultMetrics({
    register,
    eventLoopMonitoringPrecision: seldomMs,
    eventLoopUtilizationTimeout: seldomMs,
  })
  // These would show the time between two looks as a lag.
  for (const name of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'])
    register.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`)
  return register
}

function textOf({ type, name, help, samples }: Metric): string {
  const lines = samples.flatMap(({ labels = {}, value }) => {
    if (typeof value === 'number') return [lineOf(name, labels, value)]
    const buckets = value.upTo().map(({ boundSeconds, count }) => [String(boundSeconds), count] as const)
    return [
      ...[...buckets, ['+Inf', value.count] as const].map(([le, count]) =>
        lineOf(`${name}_bucket`, { ...labels, le }, count),
      ),
      lineOf(`${name}_sum`, labels, value.sumSeconds),
      lineOf(`${name}_count`, labels, value.count),
    ]
  })
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ''].join('\n')
}

function lineOf(name: string, labels: NonNullable<Sample['labels']>, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}=${JSON.stringify(text)}`)
  return pairs.length === 0 ? `${name} ${value}` : `${name}{${pairs.join(',')}} ${value}`
}
