/** Flow control for image replication: adapts the number of concurrent requests to the disk and the network. */

const windowMax = 16
/** Raft shares the connection and the disk, so a round may delay it by at most this much. */
const queueingMsMax = 200
/** Well below a peer's limit on queued response bytes per connection. */
const roundSizeBytesMax = 12 * 1024 * 1024

/** A completed request of a round. */
export type Transfer = { readonly sizeBytes: number; readonly durationMs: number }

/**
 * Returns the concurrency of the next round: 1 to 16, and at most twice this round's successes. Only the spread between the
 * first and last response counts as queueing, so latency alone does not shrink the window (as in TCP Vegas).
 */
export function nextWindow(transfers: readonly Transfer[]): number {
  const durationsMs = transfers.map(({ durationMs }) => durationMs)
  const queueingMs = Math.max(1, Math.max(...durationsMs) - Math.min(...durationsMs))
  const byTime = transfers.length * Math.min(2, queueingMsMax / queueingMs)
  const bySize = roundSizeBytesMax / Math.max(1, ...transfers.map(({ sizeBytes }) => sizeBytes))
  return Math.max(1, Math.min(windowMax, Math.round(byTime), Math.floor(bySize)))
}
