/** The default size limit of a request body. A cart change or an order takes a few kB. */
export const jsonSizeBytesMax = 64 * 1024
/** The size limit of a product as JSON. It equals the size limit of one catalog change. */
export const productSizeBytesMax = 2 * 1024 * 1024
/** The size limit of a submitted product form. Percent-encoding can triple a product's size. */
export const productFormSizeBytesMax = 3 * productSizeBytesMax
/** The nesting limit of request JSON. No valid body is deeper. */
export const jsonDepthMax = 16
/** The largest page size of a list. */
export const listLimitMax = 200
/** The default page size of a list. */
export const listLimitDefault = 24
/** The length limit of an idempotency key, in characters. */
export const idempotencyKeyLengthMax = 200
/** The length limit of a pagination cursor, which holds a sort key and a handle. */
export const cursorLengthMax = 2_000
/** The length limit of a search query, in characters. */
export const queryTextLengthMax = 200

/** How long a session token is valid. A guest's session also ends when the guest expires (--guest-cart-days). */
export const sessionLifetimeMs = 30 * 86_400_000

/** The keep-alive interval of event streams. It prevents idle timeouts in proxies and detects dead clients. */
export const heartbeatMs = 15_000
/** How often streams revalidate their session, so that they close within a second of a logout. */
export const sessionCheckMs = 500
/** The limits of open event streams per node, by kind, so that anonymous clients cannot starve accounts and staff. */
export const streamsMax = { guest: 1_500, account: 1_000, visitor: 200, administrator: 100 } as const
/** The limit of open event streams per user: a few tabs on a few devices. */
export const streamsPerUserMax = 16
/** The most users without an open event stream whose recent events stay buffered for replay after a reconnect. */
export const idleChannelsMax = 2_000
/** The most events that are buffered for a client that reconnects with Last-Event-ID. */
export const replayEventsMax = 32
/** The most characters of events that are buffered per user for replay. Each cart event contains the whole cart. */
export const replayLengthMax = 64 * 1024
/** How long a user's recent events stay buffered for replay after the user's last event stream has closed. */
export const replayLifetimeMs = 60_000
/** How many bytes may queue on a client's event stream before the node closes the stream as too slow. */
export const streamQueueSizeBytesMax = 256 * 1024

/** The window in which failed logins are counted. */
export const loginWindowMs = 300_000
/** The limit of failed logins per account and IP address in `loginWindowMs`. */
export const loginFailuresMax = 20
/** An account counts as under attack once it has this many failed logins across all IP addresses. */
export const attackedAccountFailuresMin = 100
/** The limit of failed logins per IP address for an account under attack. It is above 0, so the owner can log in. */
export const attackedAccountLoginFailuresMax = 3
/** The limit of wrong admin tokens and API keys per IP address in `adminGuessWindowMs`. */
export const adminGuessesMax = 30
/** The window in which wrong admin tokens and API keys are counted. */
export const adminGuessWindowMs = 60_000

/** The limit of API keys. They are stored in one setting, at about 300 bytes each. */
export const keysMax = 500
/** How long after an API key's creation a retry of that request still returns the key's secret. */
export const keyShownAgainMs = 86_400_000

/** The timeouts and minimum transfer rates for slow clients. */
export const defaultTimeouts = {
  /** The timeout for a request's headers. */
  headersMs: 10_000,
  /** The timeout for receiving a request body other than an upload. It allows 64 KiB at 52 kbit/s. */
  bodyMs: 10_000,
  /** An upload's throughput is averaged over this window, so that a short stall is tolerated. */
  importWindowMs: 30_000,
  importBytesPerSecondMin: 4_000,
  /** The timeout for receiving a whole upload. It allows the largest import file at 2.4 Mbit/s. */
  importMs: 3_600_000,
  /**
   * How long a client may go without reading a response before it is disconnected. The time to send the pending bytes at
   * `responseBytesPerSecondMin` is added, because Node.js reports progress only when a whole write completes.
   */
  responseMs: 30_000,
  responseBytesPerSecondMin: 10_000,
  /**
   * How long a connection stays open after its request was rejected before the body had arrived. Closing at once would send
   * a TCP reset, and the client could lose the error response.
   */
  lingerMs: 500,
  /** How often the timeouts are checked. */
  checkIntervalMs: 1_000,
}
/** The shape of `defaultTimeouts`. */
export type Timeouts = Readonly<typeof defaultTimeouts>
/** The idle timeout of keep-alive connections. It exceeds that of common proxies, so the proxy closes first. */
export const keepAliveTimeoutMs = 65_000
/**
 * How long one event loop tick serves new requests before it rejects the rest with 503. In this time it can serve several
 * hundred requests, whose writes share one disk flush.
 */
export const tickBudgetMs = 150
/** The first this many requests of an event loop tick are served even if the tick has exceeded `tickBudgetMs`. */
export const tickRequestsMin = 64
/** The most requests that may wait for the disk or another member at once. Each takes about 20 kB of memory. */
export const requestsInFlightMax = 2_000
/** The minimum interval between repeats of a warning that clients can trigger. */
export const throttledLogIntervalMs = 10_000
/** The limit of open HTTP connections per node. Each takes about 10 kB of memory. */
export const connectionsMax = 10_000
/** The size limit of a request's headers. */
export const headersSizeBytesMax = 16 * 1024
/** How long a stopping node waits for requests in flight. */
export const closeGraceMs = 10_000
