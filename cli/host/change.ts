/** Changes the settings of one host, and rolls them back if its node does not start with them. */

import { fetchClusterStatus } from '#cli/client.ts'
import { CliError, ConfirmationRequiredError, RestartRefusedError } from '#cli/errors.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { readBackupKey } from '#server/backup/backup-key.ts'
import { readRecoveryCode } from '#server/backup/recovery-file.ts'
import { UsageError, type Variables } from '#server/flags/command-line.ts'
import { splitHostPort } from '#server/flags/flag-values.ts'
import { isHostSpecific } from '#server/hosts/host-settings.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { getErrorMessage, isSoukError } from '#util/errors.ts'
import type { HostCall } from './flags.ts'
import type { Changes, Host } from './host.ts'
import { findDomain } from './names.ts'
import { Preflight, withPortOf } from './preflight.ts'
import {
  activate,
  fetchStatusAfterStart,
  isOutdated,
  servesHttps,
  waitForCertificate,
  waitUntilServing,
} from './service.ts'
import { readIfPresent } from './settings-file.ts'

/**
 * How long a node may take to serve requests again after its settings have changed. This wait and a rollback
 * must both fit into the restart lease, which is the cluster-wide permission to restart one node.
 */
const serveTimeoutMs = 60_000
/** The minimum time that a node gets to reopen its HTTPS port, even if `--wait` is shorter. */
const httpsTimeoutMsMin = 10_000

/**
 * Options for changing a host. `isUndo` marks a rollback, which skips the preflight checks because the host
 * has run with these settings before.
 */
export type ChangeOptions = Pick<HostCall['flags'], 'skipChecks' | 'yes'> & {
  readonly isUndo?: boolean
  readonly wait?: number
}

/** A settings change that has been applied to a host, with the means to roll it back. */
export type AppliedChange = {
  /** The previous values of the changed settings. Applying them reverts the change. */
  readonly undo: Changes
  /**
   * Restores the previous files, and runs the node with them.
   * @throws CliError
   */
  readonly goBack: () => Promise<void>
}

/**
 * Returns whether the new cluster secret `secret` has no key in common with the host's current secret.
 * Returns false if either secret is malformed.
 */
function dropsAllKeys({ settings }: Host, secret: string): boolean {
  try {
    const current = new Keyring(readIfPresent(settings['SOUK_SECRET_FILE'] ?? '') ?? '')
    return !current.verify('hello', '', new Keyring(secret).sign('hello', ''))
  } catch (error) {
    if (isSoukError(error)) return false
    throw error
  }
}

/**
 * Returns the new value of `--p2p-public` (the address announced to peers) when the listen address `--p2p`
 * changes.
 *
 * If the announced port equaled the old listen port, it becomes the new listen port. If the two differed, NAT
 * is assumed to map one to the other, so the announced port is unchanged. The IP address is treated likewise.
 */
function followListener({ SOUK_P2P = '', SOUK_P2P_PUBLIC }: Variables, p2p: string | undefined): Changes {
  if (p2p === undefined || !SOUK_P2P_PUBLIC) return {}
  const announced = splitHostPort(SOUK_P2P_PUBLIC)
  const before = splitHostPort(SOUK_P2P)
  const host =
    announced.host === before.host && isHostSpecific('SOUK_P2P', p2p) ? splitHostPort(p2p) : announced
  const port = announced.port === before.port ? p2p || ':9080' : SOUK_P2P_PUBLIC
  return { SOUK_P2P_PUBLIC: withPortOf(host.host, port) }
}

/**
 * If `--public-url` moves the shop to another domain, returns a change that adds the former domain to the
 * aliases, so that old links keep working.
 */
function keepFormerDomain(settings: Variables, { SOUK_PUBLIC_URL = '' }: Changes): Changes {
  const former = findDomain(settings)
  const next = URL.parse(SOUK_PUBLIC_URL)?.hostname
  // Add no alias if the operator supplies the TLS certificate, because that certificate may not cover the
  // former domain.
  if (former === null || next === undefined || next === former || settings['SOUK_TLS_CERT_FILE']) return {}
  const aliases = new Set([...(settings['SOUK_ALIAS']?.split(',') ?? []), former])
  aliases.delete(next)
  return { SOUK_ALIAS: [...aliases].join(',') }
}

function replacesBackupKey({ stored }: Host, { SOUK_BACKUP_KEY_FILE: key }: Changes): boolean {
  const old = readBackupKey(stored['SOUK_BACKUP_KEY_FILE'] ?? null)
  return old !== null && key?.includes(old.identity) === false
}

/**
 * Saves a copy of the recovery file, which contains the backup key, before that key is replaced. Only the old
 * key decrypts the existing backups. The copy is a safety net: replacing the key requires `--yes`, but the
 * operator may have passed that flag only to allow a restart.
 */
async function keepRecoveryFile(host: Host): Promise<void> {
  const path = host.stored['SOUK_RECOVERY_FILE'] ?? null
  const code = readRecoveryCode(path)
  if (path === null || code === null) return
  await host.writeFile(`recovery-file.${code}`, readIfPresent(path)!)
  host.machine.report(`Only the former key reads the existing backups. Keep ${path}.${code}, which has it.`)
}

/**
 * Validates the changes, and runs the preflight checks that concern them. `view` is null if the node did not
 * respond.
 */
async function check(host: Host, changes: Changes, options: ChangeOptions, view: ClusterView | null) {
  const isCopy = view?.isCopy ?? null
  const { machine } = host
  const current = host.read(Object.keys(changes))
  const isChanged = (pattern: RegExp): boolean =>
    Object.entries(changes).some(([name, value]) => pattern.test(name) && value !== current[name])
  if (isChanged(/^SOUK_(CURRENCY|NAME|CAPACITY|NOT_ELIGIBLE)$/))
    throw new UsageError(
      '--currency, --name, --capacity and --not-eligible apply only to a new shop or member',
    )
  using preview = host.preview(changes)
  if (options.isUndo) return
  if (replacesBackupKey(host, changes) && !options.yes)
    throw new ConfirmationRequiredError(
      'the existing backups can be read only with the current key. Keep the current recovery file, ' +
        'give the new key a new --backup-to, and add --yes',
    )
  if (
    isChanged(/^SOUK_DNS_ZONE$/) &&
    changes['SOUK_DNS_ZONE'] &&
    view !== null &&
    view.upgrade.state !== 'none'
  )
    throw new CliError(
      '--dns-zone needs a finalized upgrade, because a host that goes back to the previous release would ' +
        'stop answering. First run `sudo souk upgrade finalize`',
    )
  await using preflight = new Preflight(machine, preview.settings, options.skipChecks)
  await preflight.holdPorts()
  if (changes['SOUK_SECRET_FILE'] && dropsAllKeys(host, changes['SOUK_SECRET_FILE']))
    preflight.fail(
      'peers',
      'the new cluster secret has none of the current keys, so this host would lose ' +
        'its peers and sessions. First give a file with both keys.',
    )
  // Check an external service only if its settings change, so that an outage of an unrelated service can't
  // block the command.
  if (isChanged(/^SOUK_DNS_ZONE$/) && current['SOUK_DNS_ZONE'])
    await preflight.checkFormerZone(current['SOUK_DNS_ZONE'])
  if (isChanged(/^SOUK_(PUBLIC_URL|DNS_ZONE)$/))
    await preflight.checkDomain(
      view?.members.map(({ p2p }) => splitHostPort(p2p).host),
      view?.node,
    )
  if (isChanged(/^SOUK_ADMIN_URL$/)) await preflight.checkAdminName()
  if (isChanged(/^SOUK_(PUBLIC_URL|ACME_URL|TLS_)/)) await preflight.checkAcme(preview.flags)
  if (isChanged(/^SOUK_(BACKUP_TO|BACKUP_KEY|S3_)/))
    await preflight.checkBackups(preview.flags, { isNewShop: false, mayWrite: isCopy === false })
  if (isChanged(/^SOUK_(PAYPAL_|STRIPE_KEY)/) && isCopy !== true) await preflight.checkPayments(preview.flags)
  preflight.finish()
}

/** Brings the node back after a failed change, once the previous settings files have been restored. */
async function recover(host: Host): Promise<void> {
  const { machine, settings, url } = host
  const running = machine.readRunningSettings()
  if (running !== null && !isOutdated(host, running) && (await fetchClusterStatus(url)) !== null)
    await machine.control('reload')
  // Force the restart, without waiting for the restart lease (the cluster-wide permission to restart one
  // node). This host still has the lease from the failed attempt, and releases it after this restart.
  else await machine.restart(settings, settings, true)
}

/**
 * Checks, saves and applies settings on a host that has a shop.
 * @throws CliError or UsageError. The previous settings are then restored, unless the node was already down
 * before the change.
 */
export async function changeHost(host: Host, given: Changes, options: ChangeOptions): Promise<AppliedChange> {
  const { machine, settings } = host
  const changes = {
    ...followListener(settings, given['SOUK_P2P']),
    ...keepFormerDomain(settings, given),
    ...given,
  }
  const running = machine.readRunningSettings() ?? settings
  const view = await fetchStatusAfterStart(host)
  await check(host, changes, options, view)
  const undo = host.read(Object.keys(changes))
  const restore = host.snapshot()
  // Require the node to take orders after the change only if it took orders before. A node that is waiting
  // for a primary may need more than this change to recover, such as the same change on the other hosts.
  const wasServing = view !== null && view.condition.state !== 'waiting'
  const hadHttps = wasServing && (await servesHttps(running))
  const apply = async (): Promise<void> => {
    await activate(host, options.yes)
    if (wasServing) await waitUntilServing(host, serveTimeoutMs, { waitsForData: false })
    if (!hadHttps || findDomain(host.settings) === null) return
    // Wait until HTTPS is open again, and roll back if it stays closed. A node that gets no certificate for a
    // new domain keeps the port closed, so shoppers can't use the old domain either.
    const blocker = await waitForCertificate(host, Math.max(httpsTimeoutMsMin, options.wait ?? Infinity))
    if (blocker !== null) throw new CliError(`HTTPS did not open again: ${blocker}`)
  }
  try {
    if (!options.isUndo && replacesBackupKey(host, changes)) await keepRecoveryFile(host)
    await host.write(changes)
    await apply()
    // Delete the files of removed settings only now. `apply` may first reload the old process, which still
    // reads the files that it was started with.
    host.deleteFiles(changes)
  } catch (error) {
    if (error instanceof ConfirmationRequiredError) {
      await restore()
      if (view !== null) await machine.control('reload')
      const reason = error instanceof RestartRefusedError ? error.reason : error.message
      throw new ConfirmationRequiredError(
        `this change needs a restart, but ${reason}. To restart anyway, add --yes`,
      )
    }
    if (view === null) throw error
    const [reason = ''] = getErrorMessage(error).split(/ Its log ends| See: |\n/)
    const failure = `${reason}\nThe node's log ends with:\n${machine.readLog()}`
    machine.report('The node does not work with the new settings. Rolling back.')
    await restore()
    await recover(host).catch((second: unknown) => {
      throw new CliError(
        `${failure}\nIt does not run with its previous settings either: ${getErrorMessage(second)}`,
      )
    })
    throw new CliError(`${failure}\n${view.node} runs with its previous settings again.`)
  }
  return { undo, goBack: () => restore().then(apply) }
}
