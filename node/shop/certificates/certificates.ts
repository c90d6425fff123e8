import { formatInstant } from '../../core/log/outcome.ts'
import type { Core } from '../../core/wiring.ts'
import { dayMs } from '../../util/durations.ts'
import type { Collector } from '../../util/metrics.ts'
import type { SettingsService } from '../settings/settings.ts'
import type { Certificate, HttpsPorts } from './port.ts'
import { Renewer } from './renewer.ts'
import { acmeSetting } from './state.ts'

/** The operator's own certificate is due this long before it expires, but not before tools such as certbot would renew it. */
const ownWarning = { msMax: 30 * dayMs, shareOfLifetime: 1 / 4 }
/** The alphabet of a challenge token is base64url (RFC 8555, section 8.3). Nothing else is ever echoed. */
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
  readonly settings: SettingsService
  readonly https: HttpsPorts | null
}

/** Provides this node's TLS certificate, its status, and the responses to ACME challenges. */
export class CertificateService {
  readonly #options: CertificateServiceOptions
  readonly #renewer: Renewer | null

  constructor(options: CertificateServiceOptions) {
    this.#options = options
    const { https } = options
    this.#renewer =
      https && 'acme' in https.source ? new Renewer({ ...options, ...https.source, https }) : null
    options.metrics.collect((report) => this.#collect(report))
  }

  start(): void {
    this.#renewer?.start()
  }

  /** Retries a failed order without the backoff, if the CA's limits allow it. */
  retry(): void {
    this.#renewer?.retry()
  }

  /** Returns the certificate to serve, even if it has expired, or null if there is none. */
  current(): Certificate | null {
    const source = this.#options.https?.source
    return source !== undefined && 'own' in source ? source.own() : (this.#renewer?.current() ?? null)
  }

  /** Returns the key authorization for an HTTP-01 token (RFC 8555, section 8.1), or null. It needs no knowledge of the order. */
  answerChallenge(token: string): string | null {
    const { account } = this.#options.settings.read(acmeSetting).value
    if (this.#renewer === null || account === null || !tokenPattern.test(token)) return null
    return `${token}.${account.thumbprint}`
  }

  /** Returns the status of the certificate, or null if this node does not serve HTTPS. */
  status(): CertificateStatus | null {
    const { https, clusterTime } = this.#options
    if (https === null) return null
    const nowMs = clusterTime.calendarMs()
    const certificate = this.current()
    const renewalMs = certificate && this.#renewalMs(certificate)
    const ownError =
      (renewalMs ?? 0) <= nowMs ? 'Souk does not renew the certificate in --tls-cert-file.' : null
    return {
      names: [https.name],
      source: this.#renewer === null ? 'files' : 'acme',
      state: certificate === null ? 'missing' : certificate.notAfterMs > nowMs ? 'valid' : 'expired',
      expiresAt: certificate && formatInstant(certificate.notAfterMs),
      renewsAt: renewalMs === null ? null : formatInstant(renewalMs),
      error: this.#renewer === null ? ownError : this.#renewer.error(),
    }
  }

  #renewalMs({ notBeforeMs, notAfterMs }: Certificate): number | null {
    if (this.#renewer !== null) return this.#renewer.renewalMs()
    return notAfterMs - Math.min(ownWarning.msMax, (notAfterMs - notBeforeMs) * ownWarning.shareOfLifetime)
  }

  #collect({ gauge }: Parameters<Collector>[0]): void {
    const { https, clusterTime } = this.#options
    const certificate = this.current()
    const nowMs = clusterTime.calendarMs()
    const overdueMs = Math.max(0, nowMs - ((certificate && this.#renewalMs(certificate)) ?? 0))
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
