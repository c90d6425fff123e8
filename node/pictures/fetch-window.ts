/** Flow control for fetching images: as many concurrent requests as disk and network complete quickly. */

const windowMax = 16
/** Consensus shares the connection and the disk, so a round queues only this much work ahead of it. */
const queueingMsMax = 200
/** Well below the responses that a peer queues for one connection (`network/stream.ts`). */
const roundSizeBytesMax = 12 * 1024 * 1024

/** One request of a round that got a response. */
export type Transfer = { readonly sizeBytes: number; readonly durationMs: number }

/**
 * Returns the number of requests for the next round: from 1 to 16, and at most twice as many as succeeded in this one. The time
 * between the first and the last response counts as queueing, so latency alone does not shrink the window (as in TCP Vegas).
 */
export function nextWindow(transfers: readonly Transfer[]): number {
  const durationsMs = transfers.map(({ durationMs }) => durationMs)
  const queueingMs = Math.max(1, Math.max(...durationsMs) - Math.min(...durationsMs))
  const byTime = transfers.length * Math.min(2, queueingMsMax / queueingMs)
  const bySize = roundSizeBytesMax / Math.max(1, ...transfers.map(({ sizeBytes }) => sizeBytes))
  return Math.max(1, Math.min(windowMax, Math.round(byTime), Math.floor(bySize)))
}
