/** What all parts of a node process share. */

import { readFileSync } from 'node:fs'
import type { HttpApp } from '#http/app.ts'
import { PasswordLinks } from '#http/core/auth/password-links.ts'
import { DnsResolver } from '#node/core/network/address.ts'
import type { OpenedStores } from '#node/core/state/databases.ts'
import type { ShopStores } from '#node/modules.ts'
import type { SoukNode } from '#node/node.ts'
import { openBackupTarget } from '#server/backup/backup-target.ts'
import type { Variables } from '#server/flags/command-line.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { createSettingsReader } from '#server/hosts/shared-settings.ts'
import { listInterfaces, OwnAddress } from '#server/network/own-address.ts'
import { readMachineId } from '#server/runtime/machine-id.ts'
import { systemClock, systemLogger, systemRandom } from '#server/runtime/system.ts'
import { Watchdog } from '#server/runtime/watchdog.ts'
import type { StorageGuard } from '#server/storage/storage-guard.ts'
import { isSoukError } from '#util/errors.ts'
import type { Code } from './code.ts'
import { readReloadableConfig } from './config-files.ts'

const selfDialTimeoutMs = 3_000

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')
const { version } = JSON.parse(manifest) as { version: string }

export type ProcessContext = Readonly<ReturnType<typeof createContext>>

/** A process whose parts have all been created. */
export type ProcessParts = ProcessContext & {
  readonly stores: OpenedStores & ShopStores
  readonly storageGuard: StorageGuard
  readonly node: SoukNode
  readonly httpApp: HttpApp
}

/** Returns whether dialing `address` reaches this node itself. */
function leadsHere(node: SoukNode, address: string): Promise<boolean> {
  return node.parts.transport.dial(address, selfDialTimeoutMs).then(
    () => false,
    (error: unknown) => isSoukError(error) && error.data['self'] === true,
  )
}

/**
 * Reads the files that the flags name, and creates the logger and the other shared services. `getNode` is
 * called only after the node has been created.
 * @throws UsageError
 */
export function createContext(
  flags: NodeFlags,
  variables: Variables,
  { extensions, gateways }: Code,
  getNode: () => SoukNode,
) {
  const dns = new DnsResolver(systemClock())
  const watchdog = new Watchdog()
  const { keyring, ...files } = readReloadableConfig(flags, gateways)
  const backupTarget = openBackupTarget(flags)
  const readSharedSettings = createSettingsReader(flags, variables, extensions)
  return {
    version,
    machineId: flags.machineId ?? readMachineId(),
    flags,
    variables,
    extensions,
    gateways,
    dns,
    watchdog,
    keyring,
    backupTarget,
    readSharedSettings,
    /** SIGHUP replaces these values, so read them at each use. */
    reloadable: { files, sharedSettings: readSharedSettings() },
    ownAddress: new OwnAddress(flags, {
      listInterfaces,
      resolve: async (name) => getNode().api.balancer.listHosts() ?? (await dns.resolve(name)),
      leadsHere: (address) => leadsHere(getNode(), address),
    }),
    passwordLinks: new PasswordLinks(keyring, flags.shopUrl, () => getNode().api.clusterTime.calendarMs()),
    logger: systemLogger({ level: files.logLevel, base: { node: flags.nodeConfig.node } }),
    clock: systemClock(),
    random: systemRandom(),
  }
}
