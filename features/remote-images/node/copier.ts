import { rethrowUnexpected } from '#util/errors.ts'
import { formatMessage, type Message } from '#util/message.ts'
import { backoffMs, pause, repeatingTask } from '#util/timing.ts'
import { attemptCopy, type Attempt, type RemoteImageContext } from './attempt.ts'
import {
  abandonHost,
  hasRequests,
  recordResults,
  resultsMax,
  rewriteProducts,
  scanRequests,
  type CopyResult,
} from './commands.ts'
import { HostBreaker } from './host.ts'
import type { RemoteImage } from './table.ts'

/** How often the primary looks for work, and commits its results. */
const tickIntervalMs = 1_000
/**
 * The maximum number of images that are being downloaded, resized or replicated at once. Each takes up to 20
 * MB of memory.
 */
export const downloadsMax = 4
/**
 * The maximum number of attempts per image. With the delays of `imageBackoff`, all attempts take about an
 * hour.
 */
export const attemptsMax = 12
const imageBackoff = { minMs: 2_000, maxMs: 3_600_000 }
/**
 * While downloads go on, products are rewritten at this interval, so that one catalog version covers many
 * images.
 */
const rewriteIntervalMs = 5_000
/**
 * Copying yields to a running import: it starts once no import has committed a batch for `quietMs`. It starts
 * regardless once the oldest copy request has waited for `waitMsMax`.
 */
const importWait = { quietMs: 2_000, waitMsMax: 300_000 }
/** The pause between repeated commands, which leaves most of the voters' time to orders. */
const commandPauseMs = 50
/** How long copying pauses when the cluster can't store images. */
const pauseMs = 30_000
/** Maximum hosts that one search for a due image visits. */
const hostsPerSearchMax = 100
/** Maximum hosts whose failures are remembered. */
const hostsMax = 1_000

/**
 * Copies remote images, on the primary only. It scans the requested products for remote URLs, downloads the
 * images, and rewrites the products to use the copies. All progress is stored in replicated tables, so after
 * a failover the new primary repeats only the downloads whose results were not yet committed.
 */
export class ImageCopier {
  readonly #context: RemoteImageContext
  /** The circuit breaker of each host, least recently used first. */
  readonly #hosts = new Map<string, HostBreaker>()
  /** The keys of the images that are being copied, or whose result is not committed yet. */
  readonly #unrecorded = new Set<string>()
  readonly #results: CopyResult[] = []
  #running = 0
  #lastHost = ''
  #pause: { readonly reason: Message; readonly untilMs: number } | null = null
  #rewrittenAtMs = 0

  constructor(context: RemoteImageContext) {
    this.#context = context
  }

  start(): void {
    const tick = (): Promise<void> =>
      this.#tick().catch((error: unknown) => {
        // If the error is an expected one, such as having no primary or no disk space, just log it. The next
        // tick retries the command.
        rethrowUnexpected(error)
        this.#context.logger.debug({ reason: error.message }, 'failed to commit the progress of image copies')
      })
    repeatingTask(this.#context, tickIntervalMs, tick, 'failed to copy remote images')
  }

  async #tick(): Promise<void> {
    const { log, shop } = this.#context
    await this.#record()
    if (!log.mayRunJobs() || this.#isImportRunning()) return
    if (hasRequests(shop)) {
      // Reset all circuit breakers when new work was requested. Staff may be retrying because they have
      // repaired a failing host.
      for (const host of this.#hosts.values()) host.reset()
      await this.#repeat(scanRequests, () => hasRequests(shop))
    }
    await this.#abandonHosts()
    await this.#rewrite()
    this.#startDownloads()
  }

  #isImportRunning(): boolean {
    const { clusterTime, shop } = this.#context
    const oldest = shop.copyRequests.oldest()
    const nowMs = clusterTime.nowMs()
    if (oldest === null || nowMs - oldest.atMs > importWait.waitMsMax) return false
    return nowMs - shop.copyRequests.newestAtMs() < importWait.quietMs
  }

  async #repeat(
    step: Omit<typeof scanRequests, 'kind'> & { kind: string },
    isNeeded: () => boolean,
  ): Promise<void> {
    const { clock, log } = this.#context
    while (log.mayRunJobs() && !this.#isImportRunning() && isNeeded()) {
      await log.submit(step, {})
      await pause(clock, commandPauseMs)
    }
  }

  /**
   * Commits the results of finished downloads, and the reason for a pause. Results are committed even if this
   * node is no longer the primary, because they are still valid.
   */
  async #record(): Promise<void> {
    const { log, shop } = this.#context
    const progress = shop.remoteImages.progress()
    if (progress.pending === 0) this.#pause = null
    const pauseReason = this.#pause?.reason ?? null
    const results = [...this.#results]
    const isKnown = formatMessage(pauseReason ?? '') === formatMessage(progress.pauseReason ?? '')
    if (results.length === 0 && (!log.isPrimary() || isKnown)) return
    await log.submit(recordResults, { results, pauseReason }, { waitLocal: true })
    for (const { key } of this.#results.splice(0, results.length)) this.#unrecorded.delete(key)
  }

  async #abandonHosts(): Promise<void> {
    const { clock, log, logger } = this.#context
    for (const [host, breaker] of this.#hosts) {
      const failure = breaker.finalFailure
      if (failure === null) continue
      logger.warn({ host }, 'stopped copying images from a host that keeps failing')
      while (await log.submit(abandonHost, { host, failure })) await pause(clock, commandPauseMs)
      breaker.reset()
    }
  }

  async #rewrite(): Promise<void> {
    const { clock, shop } = this.#context
    if (this.#running > 0 && clock.monotonicMs() - this.#rewrittenAtMs < rewriteIntervalMs) return
    this.#rewrittenAtMs = clock.monotonicMs()
    await this.#repeat(rewriteProducts, () => shop.remoteImages.listOutdatedProducts(1).size > 0)
  }

  /**
   * Starts downloading the images that are due, rotating between hosts. It starts none while a scan is
   * unfinished, so that a URL shared by many products is downloaded only once.
   */
  #startDownloads(): void {
    const { clock, clusterTime, log, shop } = this.#context
    if (clock.isStopped || !log.isPrimary() || hasRequests(shop)) return
    const nowMs = clock.monotonicMs()
    if (nowMs < (this.#pause?.untilMs ?? 0)) return
    const visited = new Set<string>()
    while (this.#running < downloadsMax && this.#unrecorded.size < resultsMax) {
      const host = shop.remoteImages.nextHost(this.#lastHost)
      if (host === null || visited.has(host) || visited.size === hostsPerSearchMax) return
      this.#lastHost = host
      const canStart = this.#hosts.get(host)?.canStart(nowMs) ?? true
      const [image] = canStart
        ? shop.remoteImages.listDue(host, clusterTime.nowMs(), 1, [...this.#unrecorded])
        : []
      if (image === undefined) visited.add(host)
      else {
        visited.clear()
        void this.#copy(image)
      }
    }
  }

  #useHost(host: string): HostBreaker {
    const breaker = this.#hosts.get(host) ?? new HostBreaker()
    this.#hosts.delete(host)
    if (this.#hosts.size >= hostsMax) this.#hosts.delete(this.#hosts.keys().next().value as string)
    this.#hosts.set(host, breaker)
    return breaker
  }

  async #copy(image: RemoteImage): Promise<void> {
    const breaker = this.#useHost(image.host)
    this.#unrecorded.add(image.key)
    this.#running += 1
    const attempt = await breaker.track(attemptCopy(this.#context, image.url))
    this.#running -= 1
    if (attempt.kind === 'paused') {
      this.#unrecorded.delete(image.key)
      return this.#pauseFor(attempt.reason)
    }
    if (attempt.kind === 'stored') this.#pause = null
    this.#results.push(this.#toResult(image, attempt, breaker))
    this.#context.clock.defer(() => this.#startDownloads())
  }

  #pauseFor(reason: Message): void {
    const { clock, logger } = this.#context
    const text = formatMessage(reason)
    if (text !== formatMessage(this.#pause?.reason ?? ''))
      logger.warn({ reason: text }, 'paused copying remote images')
    this.#pause = { reason, untilMs: clock.monotonicMs() + pauseMs }
  }

  #toResult({ key, attempts }: RemoteImage, attempt: Attempt, breaker: HostBreaker): CopyResult {
    const { clock, clusterTime, metrics, random } = this.#context
    metrics.add('remote_image_attempts_total')
    if (attempt.kind === 'temporary') breaker.recordFailure(attempt, clock.monotonicMs(), random.next())
    else breaker.reset()
    if (attempt.kind === 'stored') return { key, copy: attempt.copy }
    metrics.add('remote_image_attempts_failed_total')
    const failure = attempt.reason
    if (attempt.kind !== 'temporary' || attempts + 1 >= attemptsMax) return { key, failure, retryAtMs: null }
    const delayMs = Math.max(attempt.retryAfterMs, backoffMs(attempts + 1, random.next(), imageBackoff))
    return { key, failure, retryAtMs: Math.ceil(clusterTime.nowMs() + delayMs) }
  }
}
