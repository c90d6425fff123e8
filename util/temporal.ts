/**
 * Temporal, always from a polyfill: some builds of Node.js lack the global, and all nodes must use one
 * implementation. The package's main entry point would prefer the global. Time zone rules come from the
 * runtime's ICU and can differ between nodes, so no state machine may use them.
 */

export { Temporal } from 'temporal-polyfill/implementation'
