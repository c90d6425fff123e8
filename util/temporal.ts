/**
 * Exports Temporal from a polyfill, even if the runtime has its own: some builds of Node.js lack it, and all
 * nodes must use the same implementation. The package's main entry point would prefer the runtime's. Time
 * zone rules come from the runtime's ICU and can differ between nodes, so the replicated state machine must
 * not use them.
 */

export { Temporal } from 'temporal-polyfill/implementation'
