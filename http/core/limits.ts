import type { Logger } from '#util/clock.ts'
import { ThrottledLog } from '#util/throttled-log.ts'

/** The default size limit of a request body. A cart change or an order takes a few kB. */
export const jsonSizeBytesMax = 64 * 1024
/**
 * The size limit of a large body from staff, such as a product. It equals the size limit of one catalog
 * change.
 */
export const largeJsonSizeBytesMax = 2 * 1024 * 1024
/**
 * The route options for a form that carries a large body, such as a product. Percent-encoding can triple its
 * size.
 */
export const largeForm = { bodySizeBytesMax: 3 * largeJsonSizeBytesMax }
/** The nesting limit of request JSON. No valid body is deeper. */
export const jsonDepthMax = 16
/** The most fields of any object in request JSON. It bounds every map, and the unknown fields of an object. */
export const jsonFieldsMax = 1_000
/** The most fields of a form. The largest forms, such as a selection of products, have half as many. */
export const formFieldsMax = 20_000
/** The largest page size of a list. */
export const listLimitMax = 200
/** The default page size of a list. */
export const listLimitDefault = 24
/** The length limit of a search query, in characters. */
export const queryTextLengthMax = 200

/**
 * How long a session token is valid. A guest's session also ends when the guest expires (--guest-cart-days).
 */
export const sessionLifetimeMs = 30 * 86_400_000

/** The timeouts and minimum transfer rates for slow clients. */
export const defaultTimeouts = {
  /** The timeout for a request's headers. */
  headersMs: 10_000,
  /** The timeout for receiving a request body other than an upload. It allows 64 KiB at 52 kbit/s. */
  bodyMs: 10_000,
  /**
   * The window over which an upload's throughput is averaged, so that a short stall is tolerated. The average
   * must reach `importBytesPerSecondMin`.
   */
  importWindowMs: 30_000,
  importBytesPerSecondMin: 4_000,
  /** The timeout for receiving a whole upload. It allows the largest import file at 2.4 Mbit/s. */
  importMs: 3_600_000,
  /**
   * How long a client may go without reading a response before it is disconnected. Node.js reports progress
   * only when a whole write completes, so a large write gets extra time: its size divided by
   * `responseBytesPerSecondMin`.
   */
  responseMs: 30_000,
  responseBytesPerSecondMin: 10_000,
  /**
   * How long a connection stays open after its request was rejected before the body had arrived. Closing at
   * once would send a TCP reset, and the client could lose the error response.
   */
  lingerMs: 500,
  /** How often the timeouts are checked. */
  checkIntervalMs: 1_000,
}
/** The shape of `defaultTimeouts`. */
export type Timeouts = Readonly<typeof defaultTimeouts>
/** The minimum interval between repeats of a warning that clients can trigger. */
const throttledLogIntervalMs = 10_000

/** Reads the monotonic clock, on which the timeouts and rate limits run. */
export const monotonicNowMs = (): number => performance.now()

/** Creates a log that writes a repeated message at most once in `throttledLogIntervalMs`. */
export function createThrottledLog(logger: Logger, nowMs = monotonicNowMs): ThrottledLog {
  return new ThrottledLog(logger, throttledLogIntervalMs, nowMs)
}
