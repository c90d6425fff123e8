/** The entry points for `souk` commands that use a node's code and data without running a node. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DnsResolver } from '#node/core/network/address.ts'
import { probe } from '#node/core/network/probe.ts'
import { createIdentity } from '#node/core/network/transport.ts'
import { openForRecovery } from '#node/core/state/recovery.ts'
import type { GatewayPort } from '#node/shop/payments/port.ts'
import { closing } from '#util/closing.ts'
import { compareWithBackup, tryOpenBucket, type BackupSource } from './backup/backup-target.ts'
import type { GatewayFlags } from './flags/gateway-flags.ts'
import { loadCode } from './lifecycle/code.ts'
import { application } from './modules.ts'
import { createGatewayPorts, readGatewaySecrets } from './payment-gateways/ports.ts'
import { runRecovery, type RecoveryChoice } from './recovery/recover.ts'
import { RestoreWorkspace } from './recovery/restore-workspace.ts'
import { createTakeoverPorts, type TakeoverFlags } from './recovery/takeover-ports.ts'
import { readMachineId } from './runtime/machine-id.ts'
import { systemClock, systemLogger, systemRandom } from './runtime/system.ts'
import { createImageWriter, getImageDirectory } from './storage/image-directory.ts'

/**
 * Returns the gateways that the flags and the extensions in `files` configure, for use without a node.
 * @throws UsageError
 */
export async function openGateways(flags: GatewayFlags, files: readonly string[]): Promise<GatewayPort[]> {
  const { gateways } = await loadCode(flags, files)
  const secrets = readGatewaySecrets(gateways)
  return createGatewayPorts(gateways, () => secrets, null)
}

async function isListening(p2p: string): Promise<boolean> {
  return (await probe(p2p, new DnsResolver(systemClock()))) === 'open'
}

/**
 * Recovers a cluster that has lost its quorum, or is on hold, from a stopped node's data directory. Returns a
 * report for the operator.
 */
export async function recoverNode(
  flags: RecoveryChoice &
    BackupSource &
    TakeoverFlags & { readonly data: string; readonly machineId: string | null },
): Promise<string> {
  using stores = closing(openForRecovery(application, flags.data))
  using workspace = new RestoreWorkspace(null)
  const directory = getImageDirectory(flags.data)
  return await runRecovery(stores, flags, {
    random: systemRandom(),
    machineId: flags.machineId ?? readMachineId(),
    createFile: workspace.createFile,
    logger: systemLogger({ level: 'warn', base: {} }),
    compare: flags.backupTo === null ? null : (survivor) => compareWithBackup(flags, survivor),
    takeover: createTakeoverPorts(flags, tryOpenBucket(flags), flags.backupTo, isListening),
    images: { has: (name) => existsSync(join(directory, name)), store: createImageWriter(directory) },
  })
}

/** Returns the currency of the shop in a stopped node's data directory. */
export function readCurrency(dataDirectory: string): string {
  using stores = closing(openForRecovery(application, dataDirectory))
  return stores.shop.currency.code()!
}

/**
 * Returns the dependencies of a restore, such as the modules and a new node identity. `isCopy` defaults to
 * true, so the restored shop doesn't replace the live one unless the caller overrides it.
 */
export function createRestorePorts() {
  return {
    application,
    random: systemRandom(),
    nowMs: Date.now(),
    identity: createIdentity(),
    isCopy: true,
    isListening,
  }
}

export { readReloadableConfig } from './lifecycle/config-files.ts'
export { requestEnrollment } from '#node/core/network/enrollment.ts'
export { findDirectoryRefusal, peekClusterId, peekStaleReason } from '#node/core/state/storage.ts'
export { listPublicAddresses } from '#node/ops/balancer/choose.ts'
export { nameServersWanted } from '#node/ops/balancer/port.ts'
export { isBackupFile } from './backup/backup-source.ts'
export { checkBucket } from './backup/backup-target.ts'
export { discardHistory } from './backup/discard.ts'
export { checkSandbox, listRefusals } from './payment-gateways/ports.ts'
export { restoreFile, restoreFrom, verifyRestorable } from './recovery/restore.ts'
