/**
 * The entry point of a node process: wires the node to the real disk, network and clock. Each step is a file
 * in `lifecycle/`.
 */

import { flushCompileCache } from 'node:module'
import type { SoukNode } from '#node/node.ts'
import type { Variables } from './flags/command-line.ts'
import type { NodeFlags } from './flags/flags.ts'
import { describeUnknownVariables } from './flags/unknown-variables.ts'
import { loadCode } from './lifecycle/code.ts'
import { createContext } from './lifecycle/context.ts'
import { createHttpApp } from './lifecycle/create-http.ts'
import { createNode } from './lifecycle/create-node.ts'
import { handleSignals } from './lifecycle/signals.ts'
import { logStart, startServing } from './lifecycle/start.ts'
import { Shutdown } from './lifecycle/stop.ts'
import { openStorage } from './lifecycle/storage.ts'
import { startTrimming } from './runtime/malloc-trim.ts'

/**
 * Starts a node and resolves once it listens. It runs until a signal stops the process.
 * @param unknownVariables The names of the `SOUK_*` variables that match no flag. The status reports them.
 * @throws UsageError
 */
export async function runNode(
  flags: NodeFlags,
  variables: Variables,
  unknownVariables: readonly string[],
): Promise<void> {
  // Shrink Node's buffer pool from its default of 64 KiB, because a single small buffer that stays alive
  // keeps its whole pool in memory.
  Buffer.poolSize = 8 * 1024

  // 1. Load what the flags name: extensions, payment gateways, secrets and the backup target.
  const code = await loadCode(flags, flags.extensionFiles)
  const context = createContext(flags, variables, code, () => node)

  // Write Node.js's compile cache to disk, which also frees its buffers. By default that happens at exit,
  // which a killed process never reaches. Writing blocks the event loop, for seconds on a busy machine. So it
  // must be over before peers, shoppers and systemd's watchdog expect responses.
  flushCompileCache()
  startTrimming(context.clock)

  // 2. Open the databases.
  const storage = openStorage(context)

  // 3. Create the node. It calls back into the HTTP application, which renders its emails.
  const node: SoukNode = createNode(context, storage.stores, () => httpApp)

  // 4. Create the HTTP application.
  const httpApp = createHttpApp(context, node)
  const parts = { ...context, ...storage, node, httpApp }
  logStart(parts)
  const ignored = describeUnknownVariables(node.api.self.node, unknownVariables)
  node.api.troubles.addLocal(() => ignored)

  // 5. Stop on SIGTERM and SIGINT, and reload on SIGHUP.
  const shutdown = new Shutdown(parts)
  handleSignals(parts, shutdown)

  // 6. Start the node, and open the HTTP ports once it has reached the other members.
  await startServing(parts, shutdown)
}
