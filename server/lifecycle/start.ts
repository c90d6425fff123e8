/** Starts a node and opens its HTTP ports. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Audience } from '#http/core/routes/audience.ts'
import { checkBindable, type HttpServer } from '#http/core/server/server.ts'
import { startupWaitMaxMs } from '#node/core/homes/startup-barrier.ts'
import { type DnsResolver, formatAddress, parseAddress, type Address } from '#node/core/network/address.ts'
import { findListenHosts } from '#node/core/network/listen.ts'
import { publishAnswers } from '#server/dns/publish.ts'
import { systemClock } from '#server/runtime/system.ts'
import { getImageDirectory } from '#server/storage/image-directory.ts'
import { seePage } from '#util/pages.ts'
import type { ProcessParts } from './context.ts'
import type { Shutdown } from './stop.ts'

/**
 * The HTTP ports open after this long even if startup hasn't finished, so that a node with a failing disk
 * responds to probes.
 */
const httpDelayMaxMs = 2 * startupWaitMaxMs

/** Logs which member, release and extensions are starting. */
export function logStart({ flags, stores, logger, version, extensions, machineId }: ProcessParts): void {
  const { starts } = stores.log.incarnation()
  logger.info(
    {
      member: stores.log.identity().memberId,
      starts,
      version,
      runtime: process.version,
      hasMachineId: machineId !== null,
    },
    'starting',
  )
  const { atMs } = stores.shop.lastChange()
  if (flags.backups === null && atMs > 0)
    logger.info(
      { lastChange: new Date(atMs).toISOString() },
      'without --backup-to, only another member can tell whether this disk is an old snapshot. If it is, ' +
        `later orders may be lost, and their numbers given again. ${seePage('snapshots')}`,
    )
  for (const { name, hash, gateways } of extensions)
    logger.info(
      { extension: name, hash, gateways: gateways.map((gateway) => gateway.id) },
      'loaded an extension',
    )
}

/** Starts the node. Resolves once it listens, or earlier if a shutdown has begun. */
export async function startServing(parts: ProcessParts, shutdown: Shutdown): Promise<void> {
  const { flags, node, httpApp, storageGuard, dns, logger } = parts
  const { http, https, adminHttp, shop, publicUrl, shopUrl, nodeConfig } = flags
  await checkPorts(parts)
  const audience = adminHttp === null ? 'everybody' : 'shoppers'
  const servers = await createServers(parts, http, audience)
  const adminServers = adminHttp === null ? [] : await createServers(parts, adminHttp, 'everybody')
  if (https !== null) await httpApp.listenPublic(https, audience, (host) => findListenHosts(host, dns))
  const started = startNode(parts)
  // Open the HTTP ports only once the node has reached the other members. An open port would make shoppers'
  // requests wait, whereas a refused connection makes clients and load balancers try another node.
  await Promise.race([started.then(() => node.parts.homes.startup.pending), sleep(httpDelayMaxMs)])
  if (shutdown.hasBegun) return
  await openServers(parts, servers, audience)
  if (adminHttp !== null) await openServers(parts, adminServers, 'everybody')
  await started
  if (shutdown.hasBegun) return
  if (shop !== null && !storageGuard.isFenced) servers[0]?.share(shop)
  logger.info({ http: nodeConfig.nodeUrl, p2p: nodeConfig.p2p }, 'listening')
  if (publicUrl === null)
    logger.warn(
      { shopUrl },
      'links in emails and feeds point to this node; set --public-url to the shop’s URL',
    )
}

async function startNode(parts: ProcessParts): Promise<void> {
  const { flags, node, httpApp, stores, storageGuard, ownAddress, watchdog, logger } = parts
  await node.start()
  storageGuard.watch({
    stores,
    imageDirectory: getImageDirectory(flags.dataDirectory),
    fence: (fence) => {
      httpApp.fence(fence)
      node.fence()
    },
    scrubber: node.parts.scrubber,
  })
  ownAddress.start({ clock: systemClock(), logger })
  if (flags.https?.dns)
    publishAnswers({ clock: systemClock(), logger }, flags.https.dns.address, () =>
      node.api.balancer.answer(),
    )
  watchdog.start(systemClock(), logger)
}

/** Returns an address for each IP address of `host`. */
async function expand(dns: DnsResolver, { host, port }: Address): Promise<Address[]> {
  return (await findListenHosts(host, dns)).map((one) => ({ host: one, port }))
}

/** Fails before the node contacts its peers if an HTTP port is in use, or is given twice. */
async function checkPorts({ flags, dns }: ProcessParts): Promise<void> {
  const { http, adminHttp, https, p2pListen } = flags
  const given = [http, adminHttp, https?.address, https?.redirect].flatMap((address) => address ?? [])
  // Check the p2p address only if an HTTP address has the same port. For any other problem with it, the
  // transport gives a better error.
  const p2p = parseAddress(p2pListen)
  if (given.some(({ port }) => port === p2p.port)) given.push(p2p)
  await checkBindable((await Promise.all(given.map((address) => expand(dns, address)))).flat())
}

async function createServers(
  { httpApp, dns }: ProcessParts,
  address: Address,
  audience: Audience,
): Promise<HttpServer[]> {
  return (await expand(dns, address)).map((one) => httpApp.createServer(one, audience))
}

async function openServers(
  { logger }: ProcessParts,
  servers: readonly HttpServer[],
  audience: Audience,
): Promise<void> {
  await Promise.all(servers.map((server) => server.open()))
  const bound = servers.map(({ host, port }) => formatAddress(host, port))
  logger.info({ bound, audience }, 'accepting HTTP requests')
}
