/** The services that every handler is given. */
import type { OpenAPIHono } from '@hono/zod-openapi'
import type { ProcessLog } from '../node/kit/log-level.ts'
import type { Replica } from '../node/api.ts'
import type { PasswordLinks } from './accounts/password-links.ts'
import type { Gate } from './guard/auth.ts'
import type { Bodies } from './guard/bodies.ts'
import type { Clients } from './guard/clients.ts'
import type { Connections } from './guard/connections.ts'
import type { Cors } from './guard/cors.ts'
import type { Keys } from './guard/keys.ts'
import type { LoadShedder } from './guard/load-shedder.ts'
import type { OrderLimiter } from './guard/order-limiter.ts'
import type { RateLimiter } from './guard/rate-limiter.ts'
import type { RateGuard } from './guard/rates.ts'
import type { TimeSlicer } from './guard/time-slicer.ts'
import type { SessionTokens } from './guard/tokens.ts'
import type { Answers } from './kit/answers.ts'
import type { Channels, Streams } from './kit/event-streams.ts'
import type { Patience } from './kit/limits.ts'
import type { RequestMetrics } from './kit/metrics.ts'
import type { Words } from './words/words.ts'
import type { Look } from './brand/look.ts'
import type { Assets } from './page/assets.ts'
import type { Payments } from './orders/payments.ts'
import type { Uploads } from './pictures/uploads.ts'
import type { ImportJobs } from './office/imports/jobs.ts'

/** Operators have an address of their own when the shop's is for shoppers alone. */
export type Audience = 'everybody' | 'shoppers'

export type Shop = {
  readonly audience: Audience
  readonly app: OpenAPIHono
  readonly replica: Replica
  readonly logger: ProcessLog
  readonly version: string
  /** The wall clock, for times that people read. */
  readonly now: () => number
  /** The shop's address, for links from other sites; null when the operator named none. */
  readonly publicUrl: string | null
  readonly answers: Answers
  /** The merchant's own name, colours and texts. */
  readonly look: Look
  /** In the language of the shop. Those of `look`, so always the newest. */
  readonly words: Words
  readonly assets: Assets
  readonly clients: Clients
  readonly cors: Cors
  readonly gate: Gate
  readonly tokens: SessionTokens
  readonly keys: Keys
  readonly payments: Payments
  readonly passwordLinks: PasswordLinks
  readonly streams: Streams
  readonly channels: Channels
  readonly imports: ImportJobs
  readonly uploads: Uploads
  readonly rates: RateGuard
  readonly limiter: RateLimiter
  /** Runs the requests of the budget `search`. */
  readonly searches: TimeSlicer
  readonly orderLimiter: OrderLimiter
  readonly metrics: RequestMetrics
  readonly load: LoadShedder
  readonly connections: Connections
  readonly bodies: Bodies
  readonly patience: Patience
}
