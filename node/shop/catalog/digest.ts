import type { RunningDigestSpec } from '#node/core/state/layout.ts'

/** Tells the database integrity check where the catalog digest is stored, and how to recompute it. */
export const runningDigest: RunningDigestSpec = {
  stored: "SELECT value ->> 'digest' FROM meta WHERE key = 'catalog'",
  tables: { products: ({ json }: { json: string }) => json },
}
