/** Limits per client IP address. Offices and mobile carriers put many shoppers behind one address (NAT). */
export type IpLimits = Readonly<ReturnType<typeof computeIpLimits>>

/**
 * Returns the limits for `shoppers` behind one IP address (--shoppers-per-address). The estimates for 1,000
 * shoppers:
 * - 150 load a page within the keep-alive timeout of 65 s, with up to six connections each: 900 connections.
 * - 33 cart changes per second, whose bodies take 0.3 s on a phone: 10 pending bodies. The limit of 500
 *   covers a network stall, and costs 32 MB.
 * - 150 have a page open, some in two tabs: 200 streams. Operators need 20 streams of cluster events.
 * - Two mistyped passwords per minute: 10 in five minutes. The limit of 300 allows one guess per second.
 * - 20 order lookups per hour. Order numbers are sequential, so this limit must stay low.
 * - 20 forget their password per hour, and some request two links: 40.
 * - 20 withdraw from a purchase per hour, and download the receipt: 40. The limit is 100, and never below 20,
 *   because withdrawal is a legal right.
 * - 50 ask to join the mailing list per hour.
 * - All register in the hour in which the shop opens: 1,000, doubled for headroom.
 * - All visit once per hour without cookies: 1,000 guests, times ten for scripts.
 */
export function computeIpLimits(shoppers: number) {
  return {
    /** Concurrent connections. */
    connections: shoppers,
    /** Requests whose body is still arriving. */
    bodies: Math.ceil(shoppers / 2),
    /** Concurrent event streams of shoppers. `visitorStreams` limits anonymous streams of cluster events. */
    streams: Math.ceil(shoppers / 5),
    visitorStreams: Math.ceil(shoppers / 50),
    /** Failed logins in five minutes, across all accounts. */
    loginFailures: Math.ceil(shoppers * 0.3),
    /** Failed order lookups by number and email. */
    orderNumbersPerHour: Math.ceil(shoppers / 50),
    /** Password reset requests. Each commits a log entry and may trigger an email to a third party. */
    passwordLinksPerHour: Math.ceil(shoppers / 25),
    /**
     * Submitted withdrawals from a purchase (the consumer's legal right to cancel). Each is stored, and needs
     * no session.
     */
    withdrawalsPerHour: Math.max(20, Math.ceil(shoppers / 10)),
    /** Requests to join the mailing list. Each is stored, and may trigger an email to a third party. */
    subscriptionsPerHour: Math.ceil(shoppers / 20),
    registrationsPerHour: 2 * shoppers,
    guestsPerHour: 10 * shoppers,
  }
}
