import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { BalancerService } from '#node/ops/balancer/balancer.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { Semaphore } from '#util/concurrency.ts'
import { dayMs } from '#util/durations.ts'
import { conflict } from '#util/errors.ts'
import type { Collector } from '#util/metrics.ts'
import type { Certificate, HttpsPorts } from './port.ts'
import { Renewer } from './renewer.ts'
import { acmeSetting } from './state.ts'

/**
 * How long before its expiry the operator's own certificate is reported as due: 30 days, or a quarter of its
 * lifetime if that is shorter. Tools such as certbot would have renewed it by then.
 */
const ownWarning = { msMax: 30 * dayMs, shareOfLifetime: 1 / 4 }
/**
 * The valid ACME challenge tokens, which are base64url (RFC 8555, section 8.3). The response repeats the
 * token, so no other text is accepted.
 */
const tokenPattern = /^[\w-]{1,256}$/

/** The `certificate` of `/api/cluster`. The OpenAPI document describes its fields. */
export type CertificateStatus = {
  readonly names: readonly string[]
  readonly source: 'acme' | 'files'
  readonly state: 'missing' | 'valid' | 'expired'
  readonly expiresAt: string | null
  readonly renewsAt: string | null
  readonly error: string | null
}

type CertificateServiceOptions = Core & {
  readonly balancer: BalancerService
  readonly settings: SettingsService
  readonly https: HttpsPorts | null
}

/**
 * Provides this node's TLS certificates, their status, and the responses to ACME challenges. Each name has a
 * certificate of its own, so an alias that no longer points here stops no other renewal.
 */
export class CertificateService {
  readonly #options: CertificateServiceOptions
  /** The renewer of each name's certificate. The map is empty without ACME. */
  readonly #renewers = new Map<string, Renewer>()

  constructor(options: CertificateServiceOptions) {
    this.#options = options
    const { https } = options
    const orders = new Semaphore(1)
    if (https !== null && 'acme' in https.source)
      for (const name of [https.name, ...https.aliases])
        this.#renewers.set(name, new Renewer({ ...options, ...https.source, https, name, orders }))
    options.metrics.collect((report) => this.#collect(report))
  }

  start(): void {
    for (const renewer of this.#renewers.values()) renewer.start()
  }

  /** Retries the failed orders without the backoff, if the CA's limits allow it. */
  retry(): void {
    for (const renewer of this.#renewers.values()) renewer.retry()
  }

  /**
   * Makes all certificates due for renewal, and discards the ACME account, because anybody with its key can
   * pass this cluster's challenges. Returns the time of the request.
   * @throws `conflict` if this node doesn't use ACME, and the errors of `settings.update`.
   */
  async replace(): Promise<number> {
    const { settings, clusterTime } = this.#options
    if (this.#renewers.size === 0)
      throw conflict('this node orders no certificates; replace --tls-cert-file, or your proxy’s')
    const withdrawnAtMs = clusterTime.calendarMs()
    await settings.update(acmeSetting, ({ entries }) => ({
      account: null,
      entries: entries.map((entry) => ({
        ...entry,
        certificate: entry.certificate && { ...entry.certificate, withdrawnAtMs },
      })),
    }))
    this.retry()
    return withdrawnAtMs
  }

  /** Returns the certificate to serve for a name, even if it has expired, or null if there is none. */
  current(name = this.#options.https?.name ?? ''): Certificate | null {
    const source = this.#options.https?.source
    return source !== undefined && 'own' in source
      ? source.own()
      : (this.#renewers.get(name)?.current() ?? null)
  }

  /**
   * Returns the key authorization for an HTTP-01 token (RFC 8555, section 8.1), or null. It needs no
   * knowledge of the order.
   */
  answerChallenge(token: string): string | null {
    const { account } = this.#options.settings.read(acmeSetting).value
    if (this.#renewers.size === 0 || account === null || !tokenPattern.test(token)) return null
    return `${token}.${account.thumbprint}`
  }

  /** Returns the status of the domain's certificate, or null if this node does not serve HTTPS. */
  status(): CertificateStatus | null {
    const { https } = this.#options
    return https && this.#describe(https.name)
  }

  /**
   * Returns the status of each alias's certificate. The list is empty with the operator's own certificate,
   * which covers all names.
   */
  listAliases(): CertificateStatus[] {
    return [...this.#renewers.keys()].slice(1).map((name) => this.#describe(name))
  }

  #describe(name: string): CertificateStatus {
    const { https, clusterTime } = this.#options
    const renewer = this.#renewers.get(name)
    const nowMs = clusterTime.calendarMs()
    const certificate = this.current(name)
    const renewalMs = certificate && this.#renewalMs(certificate, name)
    const ownError =
      (renewalMs ?? 0) <= nowMs ? 'Souk does not renew the certificate in --tls-cert-file.' : null
    return {
      names: renewer === undefined ? [name, ...https!.aliases] : [name],
      source: renewer === undefined ? 'files' : 'acme',
      state: certificate === null ? 'missing' : certificate.notAfterMs > nowMs ? 'valid' : 'expired',
      expiresAt: certificate && formatInstant(certificate.notAfterMs),
      renewsAt: renewalMs === null ? null : formatInstant(renewalMs),
      error: renewer === undefined ? ownError : renewer.error(),
    }
  }

  #renewalMs({ notBeforeMs, notAfterMs }: Certificate, name: string): number | null {
    const renewer = this.#renewers.get(name)
    if (renewer !== undefined) return renewer.renewalMs()
    return notAfterMs - Math.min(ownWarning.msMax, (notAfterMs - notBeforeMs) * ownWarning.shareOfLifetime)
  }

  #collect({ gauge }: Parameters<Collector>[0]): void {
    const { https, clusterTime } = this.#options
    const certificate = this.current()
    const nowMs = clusterTime.calendarMs()
    const overdueMs = Math.max(0, nowMs - ((certificate && this.#renewalMs(certificate, https!.name)) ?? 0))
    const remainingMs = Math.max(0, (certificate?.notAfterMs ?? 0) - nowMs)
    gauge(
      'certificate_overdue_ratio',
      '0 until the TLS certificate is due for renewal, rising to 1 when it expires. 1 if it is missing.',
      https === null ? 0 : remainingMs === 0 ? 1 : overdueMs / (overdueMs + remainingMs),
    )
    gauge(
      'certificate_remaining_seconds',
      'Time until the TLS certificate expires, or 0 without a valid one.',
      remainingMs / 1_000,
    )
  }
}
