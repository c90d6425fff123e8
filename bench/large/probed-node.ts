/**
 * The entry point of the nodes: `souk`, with a probe that records the event loop's turns from when the node
 * listens.
 */

import { startProbe } from './probe.ts'

await import('#cli/main.ts')
startProbe(process.argv[process.argv.indexOf('--name') + 1] ?? '')
