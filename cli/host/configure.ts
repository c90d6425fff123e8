import { readBackupKey } from '../../node/process/backup-key.ts'
import { UsageError, type Variables } from '../../node/process/command-line.ts'
import { splitHostPort } from '../../node/process/flag-values.ts'
import { Keyring } from '../../node/process/keyring.ts'
import { readRecoveryCode } from '../../node/process/recovery-file.ts'
import { isSoukError } from '../../node/util/errors.ts'
import type { CommandResult } from '../command.ts'
import { CliError, ConfirmationRequiredError } from '../errors.ts'
import type { HostCall } from './flags.ts'
import { toChanges, Host } from './host.ts'
import type { Machine } from './machine.ts'
import { Preflight, findDomain, withPortOf } from './preflight.ts'
import { applySettings, toResult, type Outcome } from './service.ts'
import { readIfPresent } from './settings-file.ts'

/** Returns whether a new cluster secret has none of the host's keys. A missing or malformed file has none to lose. */
function dropsAllKeys({ settings }: Host, secret: string): boolean {
  try {
    const current = new Keyring(readIfPresent(settings['SOUK_SECRET_FILE'] ?? '') ?? '')
    return !current.verify('hello', '', new Keyring(secret).sign('hello', ''))
  } catch (error) {
    if (isSoukError(error)) return false
    throw error
  }
}

/** Returns the announced address with the port of a new `--p2p`, unless NAT maps it from another port. */
function followPort({ SOUK_P2P = '', SOUK_P2P_PUBLIC }: Variables, p2p: string | undefined): Variables {
  if (p2p === undefined || !SOUK_P2P_PUBLIC) return {}
  const { host, port } = splitHostPort(SOUK_P2P_PUBLIC)
  return port === splitHostPort(SOUK_P2P).port ? { SOUK_P2P_PUBLIC: withPortOf(host, p2p || ':9080') } : {}
}

/**
 * Returns the aliases with the former domain, so that old links keep working after a change of
 * `--public-url`.
 */
function keepFormerDomain(settings: Variables, { SOUK_PUBLIC_URL = '' }: Variables): Variables {
  const [former, next] = [findDomain(settings), URL.parse(SOUK_PUBLIC_URL)?.hostname]
  // The operator's own certificate may not cover it.
  if (former === null || next === undefined || next === former || settings['SOUK_TLS_CERT_FILE']) return {}
  const aliases = new Set([...(settings['SOUK_ALIAS']?.split(',') ?? []), former])
  aliases.delete(next)
  return { SOUK_ALIAS: [...aliases].join(',') }
}

/** Checks, saves and applies the given settings on a host that has a shop. @throws CliError or UsageError */
export async function reconfigure(host: Host, { flags, variables }: HostCall): Promise<Outcome> {
  const { stored } = host
  const changes = {
    ...followPort(host.settings, variables['SOUK_P2P']),
    ...keepFormerDomain(host.settings, variables),
    ...toChanges(variables),
  }
  const isChanged = (pattern: RegExp): boolean =>
    Object.entries(changes).some(([name, value]) => pattern.test(name) && value !== (stored[name] ?? ''))
  if (isChanged(/^SOUK_(CURRENCY|NAME|CAPACITY|NOT_ELIGIBLE)$/))
    throw new UsageError(
      '--currency, --name, --capacity and --not-eligible apply only to a new shop or member',
    )
  const key = changes['SOUK_BACKUP_KEY_FILE']
  const oldKey = readBackupKey(stored['SOUK_BACKUP_KEY_FILE'] ?? null)
  if (oldKey !== null && key?.includes(oldKey.identity) === false && !flags.yes)
    throw new ConfirmationRequiredError(
      'the existing backups can be read only with the current key. ' +
        'Keep the current recovery file, give the ' +
        'new key a new --backup-to, and add --yes',
    )
  {
    using preview = host.preview(changes)
    await using preflight = new Preflight(host.machine, preview.settings, flags.skipChecks)
    await preflight.holdPorts()
    if (changes['SOUK_SECRET_FILE'] && dropsAllKeys(host, changes['SOUK_SECRET_FILE']))
      preflight.fail(
        'peers',
        'the new cluster secret has none of the current keys, so this host would lose ' +
          'its peers and sessions. First give every host a file with both keys.',
      )
    // An outage of a service that is not being changed must not block the command.
    if (isChanged(/^SOUK_PUBLIC_URL$/)) await preflight.checkDomain()
    if (isChanged(/^SOUK_(ACME_URL|TLS_)/)) await preflight.checkAcme(preview.flags)
    if (isChanged(/^SOUK_(BACKUP_TO|BACKUP_KEY|S3_)/))
      await preflight.checkBackups(preview.flags, { isNewShop: false })
    preflight.finish()
  }
  await host.save(changes)
  return await applySettings(host, flags)
}

/** Runs `souk configure`. */
export async function configure(machine: Machine, call: HostCall): Promise<CommandResult> {
  const host = new Host(machine)
  if (host.readClusterId() === null)
    throw new CliError('this host has no shop; run `souk init` or `souk join` first')
  const readCode = (): string | null => readRecoveryCode(host.stored['SOUK_RECOVERY_FILE'] ?? null)
  const code = readCode()
  const outcome = await reconfigure(host, call)
  const text =
    readCode() === code
      ? ''
      : `The recovery file has changed. Store ${host.stored['SOUK_RECOVERY_FILE']} elsewhere again.`
  const { node, members } = outcome.view
  const others = members.length > 1 ? ' Each host has its own, so give the others the same.' : ''
  return toResult(outcome, `${node} runs with these settings.${others}`, { text })
}
