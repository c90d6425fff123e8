/** The worker thread that serves DNS, at a low priority, so that a flood of queries delays no shopper. */

import { workerData } from 'node:worker_threads'
import type { Address } from '#node/core/network/address.ts'
import type { ZoneAnswer } from '#node/ops/balancer/port.ts'
import { lowerThreadPriority, serve } from '#util/thread.ts'
import { NameServer, listDnsHosts } from './name-server.ts'

/**
 * The ports close if the node sends no answer for this long. A node that hangs no longer probes, and would
 * keep giving out its own address.
 */
const staleAfterMs = 4_000

const { host, port } = workerData as Address
const server = new NameServer()
const staleTimer = setTimeout(() => server.close(), staleAfterMs)

lowerThreadPriority()
await serve(async (answer: ZoneAnswer | null) => {
  staleTimer.refresh()
  server.answer = answer
  return await server.listen(answer === null ? [] : listDnsHosts(host), port)
})
