import type { RunningDigestSpec } from '#node/core/state/layout.ts'

/** Tells the database integrity check where the digest of all orders is stored, and how to recompute it. */
export const runningDigest: RunningDigestSpec = {
  stored: "SELECT value ->> 'digest' FROM meta WHERE key = 'orders_digest'",
  tables: { orders: ({ json }: { json: string }) => json },
}
