/**
 * The Node.js and V8 flags of a node's process. They shorten its start, keep it fast after an idle period,
 * and limit its garbage (see README.md). They must be on the command line: `NODE_OPTIONS` rejects some, and
 * V8 creates its heap before any code runs. `scripts/souk` repeats them all, and `scripts/package/souk`
 * repeats those that a bundle needs.
 */
export const runtimeFlags = [
  '--no-memory-reducer',
  '--max-semi-space-size=8',
  '--initial-old-space-size=64',
  '--heap-growing-percent=50',
  '--no-parallel-scavenge',
  '--preserve-symlinks',
  '--v8-pool-size=0',
  // Loading `node:ffi` would write a warning into the log, which otherwise has only JSON.
  '--disable-warning=ExperimentalWarning',
] as const
