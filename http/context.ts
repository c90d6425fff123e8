import type { OpenAPIHono } from '@hono/zod-openapi'
import type { NodeApi } from '../node/api.ts'
import type { ProcessLog } from '../node/util/log-level.ts'
import type { Branding } from './brand/branding.ts'
import type { ChannelRegistry, StreamRegistry } from './common/event-streams.ts'
import type { Timeouts } from './common/limits.ts'
import type { RequestMetrics } from './common/metrics.ts'
import type { ResponseFactory } from './common/responses.ts'
import type { I18n } from './i18n/messages.ts'
import type { ImageUploader } from './images/uploads.ts'
import type { ImportJobs } from './import-export/jobs.ts'
import type { ApiKeys } from './security/api-keys.ts'
import type { AttemptLimiter } from './security/attempt-limiter.ts'
import type { Authenticator } from './security/auth.ts'
import type { BodyBuffer } from './security/body-buffer.ts'
import type { ClientIpResolver } from './security/client-ip.ts'
import type { ConnectionLimiter } from './security/connection-limiter.ts'
import type { Cors } from './security/cors.ts'
import type { LoadShedder } from './security/load-shedder.ts'
import type { OrderLimiter } from './security/order-limiter.ts'
import type { PasswordLinks } from './security/password-links.ts'
import type { Payments } from './security/payment-links.ts'
import type { RateLimiter } from './security/rate-limiter.ts'
import type { TimeSlicer } from './security/time-slicer.ts'
import type { SessionTokens } from './security/tokens.ts'
import type { Assets } from './ui/assets.ts'

/** The clients that a port serves. With --admin-http, the public port serves only shoppers. */
export type Audience = 'everybody' | 'shoppers'

/** The services that every handler receives. */
export type AppContext = {
  readonly audience: Audience
  readonly app: OpenAPIHono
  readonly node: NodeApi
  readonly logger: ProcessLog
  readonly version: string
  /** The wall clock, for displayed times. */
  readonly now: () => number
  /** The shop's external base URL, or null if it is not configured. */
  readonly publicUrl: string | null
  readonly responses: ResponseFactory
  /** The merchant's shop name, colors and texts. */
  readonly branding: Branding
  /** The translated messages of the current branding. */
  readonly i18n: I18n
  readonly assets: Assets
  readonly clientIps: ClientIpResolver
  readonly cors: Cors
  readonly auth: Authenticator
  readonly tokens: SessionTokens
  readonly apiKeys: ApiKeys
  readonly payments: Payments
  readonly passwordLinks: PasswordLinks
  readonly streams: StreamRegistry
  readonly channels: ChannelRegistry
  readonly imports: ImportJobs
  readonly uploads: ImageUploader
  readonly attempts: AttemptLimiter
  readonly limiter: RateLimiter
  /** Time-slices the requests that are charged to the `search` budget. */
  readonly searches: TimeSlicer
  readonly orderLimiter: OrderLimiter
  readonly metrics: RequestMetrics
  readonly loadShedder: LoadShedder
  readonly connections: ConnectionLimiter
  readonly bodies: BodyBuffer
  readonly timeouts: Timeouts
}
