/**
 * The V8 flags of a node's process, which keep it fast after a rest (see README.md). They must be on the command line:
 * `NODE_OPTIONS` rejects them, and V8 creates its memory reducer before any code runs. `scripts/souk` and the Dockerfile
 * repeat them.
 */
export const v8Flags = ['--no-memory-reducer', '--heap-growing-percent=100'] as const
