import { randomBytes } from 'node:crypto'
import { globSync, rmSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { join, resolve } from 'node:path'
import ipaddr from 'ipaddr.js'
import { ClusterClient } from '#cli/client.ts'
import type { CommandResult } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { createJoinToken } from '#cli/join-tokens.ts'
import { createBackupKey } from '#server/backup/backup-key.ts'
import { isRecoveryFile, readRecoveryFile } from '#server/backup/recovery-file.ts'
import { chooseCopy, type restoreFlags, type S3Flags } from '#server/flags/backup-flags.ts'
import { UsageError, type FlagValues, type Variables } from '#server/flags/command-line.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { canConnect } from '#server/hosts/enrollment.ts'
import { isShared } from '#server/hosts/host-settings.ts'
import { createRestorePorts, restoreFrom } from '#server/offline.ts'
import type { TakeoverFlags } from '#server/recovery/takeover-ports.ts'
import { seePage } from '#util/pages.ts'
import { reconfigure } from './configure.ts'
import type { HostCall } from './flags.ts'
import { toChanges, type Changes, Host } from './host.ts'
import type { Machine } from './machine.ts'
import { findZone, formatRecords, lookUpNames, toBare, toUsualZone, type ShopNames } from './names.ts'
import { changeOwner } from './ownership.ts'
import { Preflight, withPortOf } from './preflight.ts'
import { applySettings, toResult, type Outcome } from './service.ts'

type InitCall = HostCall<
  {
    readonly domain: string
    readonly restore: string | null
    readonly recoveryFile: string | null
  } & FlagValues<typeof restoreFlags>
>

const withoutRecoveryFile =
  'Warning: without a recovery file, the shop gets a new secret. Links ' +
  'in earlier emails no longer work, and old ' +
  'hosts don’t stop by themselves. Email and online payments are off, unless you give their flags.'
const joinTokenTtlMs = 3_600_000
/**
 * The file in /etc/souk that records which backup was restored. With it, repeating the same `init --restore`
 * continues, instead of refusing to replace the shop.
 */
const restoreRecordName = 'restored-from'

function describeRestore(host: Host, { restore, to, copy }: InitCall['flags']): string {
  const source = restore?.startsWith('s3:') ? restore : resolve(restore ?? '')
  return `${JSON.stringify({ source, to, copy, cluster: host.readClusterId() })}\n`
}

function findRecoveryFile({ restore, recoveryFile }: InitCall['flags']): string | null {
  return recoveryFile ?? (restore !== null && isRecoveryFile(restore) ? restore : null)
}

/**
 * Returns the settings of the shop that is taken over.
 * @throws CliError if `domain` is that shop's, except for a `www`. Such a slip would move the shop's URL.
 */
function readFormerSettings(recoveryFile: string, domain: string): Variables {
  const settings = readRecoveryFile(recoveryFile)
  const former = URL.parse(settings['SOUK_PUBLIC_URL'] ?? '')?.hostname ?? domain
  if (former !== domain && toBare(former) === toBare(domain))
    throw new CliError(
      `nothing was changed. The shop was at ${former}, to which its passkeys and webhooks belong. ` +
        `Give --domain ${former}. To move it afterward, run \`sudo souk configure --public-url https://${domain}\``,
    )
  return settings
}

/**
 * Returns the settings for the first host of a shop. Stored settings are retained, so repeating `init` never
 * replaces a secret.
 *
 * With `--take-over`, the settings that all hosts share come from the recovery file, which contains the old
 * shop's settings and secrets. With `--copy`, no settings come from that file.
 */
async function planSettings(host: Host, { flags, variables }: InitCall): Promise<Changes> {
  const createSecret = (encoding: BufferEncoding): string => randomBytes(32).toString(encoding)
  const defaults = {
    // Store the name explicitly, so that the node keeps its name if the machine's host name changes.
    SOUK_NAME: host.defaultName,
    SOUK_HTTPS: '[::]:443',
    SOUK_HTTP_REDIRECT: '[::]:80',
    SOUK_HTTP: '127.0.0.1:8080',
    SOUK_SECRET_FILE: host.readFile('cluster-secret') ?? `k1:${createSecret('base64')}\n`,
    SOUK_ADMIN_TOKEN_FILE: host.readFile('admin-token') ?? `${createSecret('base64url')}\n`,
    SOUK_BACKUP_KEY_FILE: flags.copy ? '' : (host.readFile('backup-key') ?? (await createBackupKey())),
  }
  const { stored } = host
  const missing = Object.fromEntries(Object.entries(defaults).filter(([name]) => !(name in stored)))
  const recoveryFile = flags.takeOver ? findRecoveryFile(flags) : null
  return {
    ...(recoveryFile === null
      ? missing
      : {
          ...Object.fromEntries(Object.entries(missing).filter(([name]) => !isShared(name))),
          ...host.clearShared(),
          ...readFormerSettings(recoveryFile, flags.domain),
        }),
    SOUK_PUBLIC_URL: `https://${flags.domain}`,
    ...toChanges(variables),
    SOUK_JOIN: '',
    ...(flags.restore === null ? { SOUK_EXPECT: '1' } : { SOUK_EXPECT: '', SOUK_CURRENCY: '' }),
  }
}

/** Runs the preflight checks, and returns the address at which other hosts will reach this host. */
async function checkHost(
  host: Host,
  { settings, flags }: ReturnType<Host['preview']>,
  { domain, restore, copy, force, skipChecks }: InitCall['flags'],
): Promise<string> {
  await using preflight = new Preflight(host.machine, settings, skipChecks)
  await preflight.holdPorts()
  const { own, others } = await preflight.checkDomain()
  const checkPeer = async (address: string): Promise<void> => {
    // Probe the web ports as well as the p2p port. If a firewall blocks a node's p2p port and the node has no
    // certificate yet, only port 80 responds.
    const ports = [flags.p2p, settings['SOUK_HTTPS'] ?? ':443', settings['SOUK_HTTP_REDIRECT'] ?? ':80']
    const [isNode, ...web] = await Promise.all(ports.map((port) => canConnect(withPortOf(address, port))))
    if (copy && (isNode || web.includes(true)))
      preflight.fail('peers', `${domain} also points at ${address}. Give the copy a name of its own.`)
    else if (isNode)
      preflight.fail(
        'peers',
        `a node runs at ${address}, so ${domain} would have two shops. ` +
          `Stop it, or join it with the command that \`sudo souk token create\` prints there.`,
      )
    else if (web.includes(true))
      preflight.fail(
        'peers',
        `${domain} also points at ${address}, where another server would get some shoppers. ` +
          'Stop it, or delete that DNS record. If it is this shop, ' +
          `open ${withPortOf(address, flags.p2p)} to this host, and run \`souk join\`.`,
      )
  }
  await Promise.all([
    // Check that no other server responds at the domain's other IP addresses. Skip this check if no address
    // was recognized as this host's, because `others` may then include this host.
    ...(own.length === 0 || force ? [] : others.map(checkPeer)),
    preflight.checkAdminName(),
    preflight.checkAcme(flags),
    preflight.checkBackups(flags, { isNewShop: restore === null, mayWrite: !copy }),
    ...(copy ? [] : [preflight.checkPayments(flags)]),
  ])
  preflight.finish()
  const address = own[0] ?? host.machine.addresses.find((one) => isIPv4(one) && !one.startsWith('127.'))
  return flags.p2pPublic ?? withPortOf(address ?? domain, flags.p2p)
}

async function restoreShop(
  host: Host,
  flags: InitCall['flags'],
  source: string,
  settings: S3Flags & TakeoverFlags,
): Promise<void> {
  const { dataDirectory, machine } = host
  // Delete the empty databases that a node leaves when it starts without joining a cluster.
  if (host.readClusterId() === null)
    for (const name of globSync('{log,shop,local}.db{,-wal,-shm}', { cwd: dataDirectory }))
      rmSync(join(dataDirectory, name))
  machine.report(`Restoring ${source}.`)
  const report = (line: string): void => machine.report(line)
  const facts = await restoreFrom(
    source,
    { ...flags, ...settings, report, data: dataDirectory },
    createRestorePorts(),
  )
  for (const fact of facts.filter((line) => !/^(start this node|old hosts)/.test(line)))
    machine.report(`  ${fact}`)
  await host.writeFile(restoreRecordName, describeRestore(host, flags))
}

/**
 * Returns settings for two optional host names: the domain with or without `www` as an alias, and
 * `admin.DOMAIN` for the admin. A name is used only if it resolves, and all of its IP addresses also belong
 * to the shop's domain. With a delegated name, one such address is enough, because the bare domain also has the
 * hosts that are no name servers.
 */
export async function findOtherNames(
  names: Pick<ShopNames, 'resolve' | 'zone'>,
  { https, adminUrl, adminHttp }: NodeFlags,
): Promise<Changes> {
  if (https === null || https.files !== null) return {}
  const { name: domain, aliases, otherNames } = https
  const bare = toBare(domain)
  const alias = bare === domain ? `www.${domain}` : bare
  const admin = `admin.${bare}`
  const own = await names.resolve(domain)
  const isUsable = async (name: string): Promise<boolean> => {
    const addresses = otherNames.includes(name) ? [] : await names.resolve(name)
    const shared = addresses.filter((address) => own.includes(address))
    return shared.length > 0 && (names.zone !== null || shared.length === addresses.length)
  }
  const url = Object.assign(new URL(https.origin), { hostname: admin }).origin
  return {
    ...(aliases.length === 0 && (await isUsable(alias)) && { SOUK_ALIAS: alias }),
    ...((adminUrl ?? adminHttp) === null && (await isUsable(admin)) && { SOUK_ADMIN_URL: url }),
  }
}

/**
 * Returns the delegated name that the operator has prepared for the shop, or null if there is none.
 * @throws CliError if only the domain with `www` leads there, which suggests that `--domain` lacks the `www`.
 */
async function adoptZone(machine: Machine, settings: Variables, domain: string): Promise<string | null> {
  const zone = await findZone(machine, settings)
  if (zone === null) return null
  const { delegation } = await lookUpNames(machine, { ...settings, SOUK_DNS_ZONE: zone })
  const balanced = delegation?.balancedNames ?? []
  if (!balanced.includes(domain) && balanced.includes(`www.${domain}`))
    throw new CliError(
      `nothing was changed. www.${domain} is a CNAME of ${zone}, but ${domain} is not, so a failed host would ` +
        `cost a shop there visitors. Give --domain www.${domain}, to which ${domain} then redirects. ` +
        `To have the shop at ${domain} anyway, as with an ALIAS record, add --dns-zone ${zone}`,
    )
  machine.report(`${zone} is delegated, so the hosts will answer for it.`)
  return zone
}

/** Sets up a host that lacks settings or data. It also resumes a setup that was interrupted. */
async function createShop(host: Host, call: InitCall, hasData: boolean): Promise<Outcome> {
  const { flags } = call
  const { stored, machine } = host
  if (!hasData && flags.restore === null && 'SOUK_PUBLIC_URL' in stored && !('SOUK_EXPECT' in stored))
    throw new CliError(
      `this host had a shop, and ${host.dataDirectory} has none. Add --restore, ` +
        `or run \`souk join\`. For an empty shop, first delete ${machine.configDirectory}/souk.env`,
    )
  const planned = await planSettings(host, call)
  const settings = { ...stored, ...planned }
  const mayFindZone = !flags.copy && !settings['SOUK_DNS_ZONE'] && !('SOUK_DNS_ZONE' in call.variables)
  const zone = mayFindZone ? await adoptZone(machine, settings, flags.domain) : null
  const changes = { ...planned, ...(zone !== null && { SOUK_DNS_ZONE: zone }) }
  using preview = host.preview(changes)
  const address = await checkHost(host, preview, flags)
  await machine.control('stop')
  if (flags.restore !== null) {
    // Decrypt with the recovery file's key, or with a key that was given or stored earlier. Don't use a key
    // that `planSettings` has just generated, because it can't decrypt any existing backup.
    const hasKey = [call.variables, stored].some((settings) => 'SOUK_BACKUP_KEY_FILE' in settings)
    const backupKeyFile = findRecoveryFile(flags) ?? (hasKey ? preview.flags.backupKeyFile : null)
    const hasSecret = [call.variables, stored].some((settings) => 'SOUK_SECRET_FILE' in settings)
    if (flags.takeOver && findRecoveryFile(flags) === null && !hasSecret) machine.report(withoutRecoveryFile)
    else if (flags.takeOver && 'SOUK_BACKUP_TO' in call.variables)
      machine.report('The old hosts stop by themselves only if they use the same --backup-to.')
    if (!hasData) await restoreShop(host, flags, flags.restore, { ...preview.flags, backupKeyFile })
    changeOwner(host.dataDirectory, machine.owner)
  }
  await host.save({
    ...(await findOtherNames(await lookUpNames(machine, preview.settings), preview.flags)),
    ...changes,
    SOUK_P2P_PUBLIC: address,
  })
  return await applySettings(host, flags)
}

async function setUp(host: Host, call: InitCall): Promise<Outcome> {
  const { flags, variables } = call
  if (flags.restore !== null) chooseCopy(flags)
  else if (flags.to !== null || flags.takeOver || flags.copy || flags.recoveryFile !== null)
    throw new UsageError('--to, --take-over, --copy and --recovery-file have no effect without --restore')
  if (flags.force && !flags.takeOver) throw new UsageError('--force has no effect without --take-over')
  if (flags.restore !== null && variables['SOUK_CURRENCY'])
    throw new UsageError('--currency: a restored shop keeps its currency')
  if (host.readClusterId() === null) return await createShop(host, call, false)
  const { stored } = host
  if (flags.restore !== null && host.readFile(restoreRecordName) !== describeRestore(host, flags))
    throw new CliError(
      'this host has a shop, which --restore does not replace. ' +
        (flags.copy
          ? 'Make the copy on a spare host'
          : `To give that shop up, first run ${host.moveDataCommand} on every host`),
    )
  host.machine.report('This host has a shop already, and keeps its data.')
  const publicUrl = stored['SOUK_PUBLIC_URL']
  if (publicUrl === undefined) return await createShop(host, call, true)
  if (new URL(publicUrl).hostname !== flags.domain)
    throw new CliError(
      `its address is ${publicUrl}. ` +
        `To change that, run \`sudo souk configure --public-url https://${flags.domain}\``,
    )
  return await reconfigure(host, call)
}

function adviseDelegation(
  { addresses }: Machine,
  { flags: { domain } }: InitCall,
  { view }: Outcome,
): string {
  const own = addresses.filter((address) => ipaddr.parse(address).range() === 'unicast')
  return [
    `${domain} has fixed records, so a host that fails silently costs visitors. To prevent that, let the`,
    `hosts answer for the name. ${seePage('dns')} The records of this host are:`,
    formatRecords(toUsualZone(domain), { node: view.node, addresses: own }),
  ].join('\n')
}

/** Returns the lines that say so if the bare domain of a shop at a delegated `www` name does not redirect. */
function adviseAlias({ SOUK_DNS_ZONE, SOUK_ALIAS }: Variables, domain: string): string[] {
  const bare = toBare(domain)
  if (!SOUK_DNS_ZONE || SOUK_ALIAS || bare === domain) return []
  return [
    '',
    `${bare} does not redirect to the shop. Once it leads to the hosts, run:`,
    `sudo souk configure --alias ${bare}`,
  ]
}

/**
 * Runs `souk init`.
 * @throws CliError or UsageError
 */
export async function init(machine: Machine, call: InitCall): Promise<CommandResult> {
  const host = new Host(machine)
  const outcome = await setUp(host, call)
  const {
    SOUK_PUBLIC_URL: shopUrl,
    SOUK_ADMIN_URL: ownAdminUrl,
    SOUK_ADMIN_TOKEN_FILE: adminTokenFile = '',
    SOUK_SECRET_FILE: secretFile = '',
    SOUK_RECOVERY_FILE: recoveryFile = null,
  } = host.settings
  const { token } = await createJoinToken(
    new ClusterClient(host.url, adminTokenFile),
    secretFile,
    joinTokenTtlMs,
  )
  const adminUrl = `${ownAdminUrl || shopUrl}/admin`
  const text = [
    `Admin: ${adminUrl}`,
    `Log in with the key that \`sudo cat ${adminTokenFile}\` prints.`,
    ...(recoveryFile === null
      ? []
      : ['', `Store ${recoveryFile} elsewhere, as in a password manager. No backup can be read without it.`]),
    ...(outcome.view.isCopy || outcome.view.dns !== null
      ? []
      : ['', adviseDelegation(machine, call, outcome)]),
    ...adviseAlias(host.settings, call.flags.domain),
    '',
    'On each other host, run this within an hour:',
    '',
    `sudo souk join ${token}`,
  ].join('\n')
  const json = { adminUrl, adminTokenFile, recoveryFile, joinToken: token }
  const { node, isCopy } = outcome.view
  return toResult(outcome, `${node} runs ${isCopy ? 'a copy of ' : ''}the shop at ${shopUrl}.`, {
    text,
    json,
  })
}
