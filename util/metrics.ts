import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client'

/** The upper bounds of the buckets of all latency histograms. */
export const latencyBucketsSeconds = [
  0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10,
]

/** The name of a counter, without the `souk_` prefix. */
export type CounterName = `${string}_total`

/** Help texts of counters, by name. */
export type CounterHelp = { readonly [name: CounterName]: string }

const histogramHelp = {
  log_commit_duration_seconds:
    'Time from proposing a command at the primary until it is committed and applied.',
  log_flush_duration_seconds: 'Duration of group commits on log.db.',
  local_flush_duration_seconds: 'Duration of group commits on local.db.',
  apply_duration_seconds: 'Time to apply a batch of log entries to shop.db.',
}

/** Reports one sample during a scrape. `name` has no `souk_` prefix. */
type Report = (name: string, help: string, value: number, labels?: Readonly<Record<string, string>>) => void

/** Reports the current values of some metrics. It runs once per scrape. */
export type Collector = (report: { readonly gauge: Report; readonly counter: Report }) => void

/**
 * A node's Prometheus metrics. Counters are kept as plain numbers, so they are cheap to update and to read.
 */
export class Metrics {
  readonly #help: CounterHelp
  readonly counters: Map<CounterName, number>
  readonly #histograms = new Map(
    Object.entries(histogramHelp).map(([name, help]) => [
      name,
      new Histogram({ name: `souk_${name}`, help, buckets: latencyBucketsSeconds, registers: [] }),
    ]),
  )
  readonly #collectors: Collector[] = []

  /**
   * Starts each counter named in `help` at 0. If a counter first appeared with the value 1, Prometheus would
   * miss that increment.
   */
  constructor(help: CounterHelp = {}) {
    this.#help = help
    this.counters = new Map(Object.keys(help).map((name) => [name as CounterName, 0]))
  }

  add(name: CounterName, amount = 1): void {
    this.counters.set(name, this.value(name) + amount)
  }

  value(name: CounterName): number {
    return this.counters.get(name) ?? 0
  }

  observe(name: keyof typeof histogramHelp, durationMs: number): void {
    this.#histograms.get(name)?.observe(durationMs / 1_000)
  }

  /** Registers a collector for all later scrapes. */
  collect(collector: Collector): void {
    this.#collectors.push(collector)
  }

  /** Returns a registry with the current value of every metric, including those that `extra` reports. */
  scrape(extra: Collector = () => undefined): Registry {
    const registry = new Registry()
    const reportAs =
      (Type: typeof Gauge<string> | typeof Counter<string>): Report =>
      (shortName, help, value, labels = {}) => {
        const name = `souk_${shortName}`
        const known = registry.getSingleMetric(name) as Counter | undefined
        const metric =
          known ?? new Type({ name, help, labelNames: Object.keys(labels), registers: [registry] })
        metric.inc(labels, value)
      }
    const report = { gauge: reportAs(Gauge), counter: reportAs(Counter) }
    for (const [name, value] of this.counters) report.counter(name, this.#help[name] ?? name, value)
    for (const histogram of this.#histograms.values()) registry.registerMetric(histogram)
    for (const collector of [...this.#collectors, extra]) collector(report)
    return registry
  }
}
