/** Brings the service in line with the stored settings, and waits until the node serves. */

import { statSync } from 'node:fs'
import { fetchClusterStatus, tryFetch, type Problem } from '#cli/client.ts'
import { CliError } from '#cli/errors.ts'
import { poll, slowPollIntervalMs, startTimeoutMs, waitUntil, waitWithProgress } from '#cli/wait.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import type { Variables } from '#server/flags/command-line.ts'
import { canConnect, findUnreachable } from '#server/hosts/enrollment.ts'
import { deriveNodeUrl } from '#server/network/reachable.ts'
import { seePage } from '#util/pages.ts'
import type { HostCall } from './flags.ts'
import type { Host } from './host.ts'
import { findDomain, lookUpNames } from './names.ts'
import { withPortOf } from './preflight.ts'
import { toLocalUrl } from './settings-file.ts'

/**
 * How long to wait for a TLS certificate. Issuing one takes seconds, so a longer wait would only delay the
 * error message.
 */
const certificateTimeoutMs = 120_000
/** Up to this age, a process that does not respond counts as starting. A busy host loads the code slowly. */
const startingAgeMsMax = 120_000
/** How long to wait for a ready node to open its public ports, which takes a moment. */
const openTimeoutMs = 5_000
/**
 * The kinds of health problems that are normal right after a member joins, and that resolve by themselves.
 */
const transientKinds: readonly string[] = ['behind', 'few-voters', 'replicating']

/**
 * The settings whose files the node reads only at startup. Changing such a file requires a restart, not a
 * reload.
 */
const startFiles = ['SOUK_BACKUP_KEY_FILE', 'NODE_EXTRA_CA_CERTS']

/**
 * Returns whether the running node must restart to pick up the stored settings. `SOUK_EXPECT` is ignored,
 * because it matters only when a cluster is first created.
 */
export function isOutdated({ machine, settings }: Host, running: Variables): boolean {
  const isNewer = (path: string): boolean => {
    const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
    return writtenMs > machine.readStartMs() && writtenMs <= Date.now() + 1
  }
  if (startFiles.flatMap((name) => settings[name] ?? []).some(isNewer)) return true
  const names = [...Object.keys(settings), ...Object.keys(running).filter((name) => name.startsWith('SOUK_'))]
  return names.some((name) => name !== 'SOUK_EXPECT' && running[name] !== settings[name])
}

/** Returns the status from this host's node, or null if it does not respond. Waits while it is starting. */
export async function fetchOwnStatus({ machine, settings }: Host): Promise<ClusterView | null> {
  const url = toLocalUrl(machine.readRunningSettings() ?? settings)
  const isStarted = async (): Promise<boolean> =>
    (await tryFetch(`${url}/healthz`)) !== null || machine.readRunningSettings() === null
  const timeoutMs = Math.max(startTimeoutMs, machine.readStartMs() + startingAgeMsMax - Date.now())
  return (await waitUntil(isStarted, timeoutMs, slowPollIntervalMs)) ? await fetchClusterStatus(url) : null
}

/**
 * Like {@link fetchOwnStatus}, but gives a node that has just started time to find a primary. A node responds
 * before its first election has ended, and its status then looks like that of a shop without a quorum.
 */
export async function fetchStatusAfterStart(host: Host): Promise<ClusterView | null> {
  const hasStoppedWaiting = (view: ClusterView | null): boolean => view?.condition.state !== 'waiting'
  // Read the uptime first, so that a slow start doesn't use up the time for the election.
  const uptimeMs = Date.now() - host.machine.readStartMs()
  const first = await fetchOwnStatus(host)
  if (hasStoppedWaiting(first)) return first
  return await poll(
    () => fetchOwnStatus(host),
    hasStoppedWaiting,
    startTimeoutMs - uptimeMs,
    slowPollIntervalMs,
  )
}

/**
 * Waits until the node takes orders, and by default until it has all data.
 * @throws CliError
 */
export async function waitUntilServing(
  host: Host,
  timeoutMs: number,
  { waitsForData = true } = {},
): Promise<void> {
  const { machine, url } = host
  const blocker = await waitWithProgress(async () => {
    const [ready, view] = await Promise.all([tryFetch(`${url}/readyz`), fetchClusterStatus(url)])
    if (ready === null || view === null) {
      const failure = machine.findFailure()
      if (failure !== null)
        throw new CliError(
          `the node has exited. Its log ends with:\n${failure}\n${seePage('troubles/does-not-start')}`,
        )
      return 'the node is starting'
    }
    const { state, sentence, troubles } = view.condition
    if (!ready.ok) {
      const { detail = sentence, removed } = (await ready.json()) as Problem
      if (removed)
        throw new CliError(
          `${view.node} was removed from the shop. ` +
            `To join again after \`souk remove\` has ended, first run ${host.moveDataCommand}`,
        )
      return detail
    }
    if (state === 'waiting') return sentence
    return troubles.find(({ kind }) => waitsForData && transientKinds.includes(kind))?.sentence ?? null
  }, timeoutMs)
  if (blocker !== null)
    throw new CliError(
      `the node is not healthy yet: ${blocker}\n` +
        'It keeps trying. See `sudo journalctl -u souk`, or repeat the command. ' +
        seePage('troubles/not-ready'),
    )
}

/**
 * The result of a host command. `notes` are warnings. `failure` says why the node runs but does not serve
 * HTTPS.
 */
export type Outcome = {
  readonly view: ClusterView
  readonly notes: readonly string[]
  readonly failure: string | null
}

function isListening(settings: Variables, variable: string): Promise<boolean> {
  return canConnect(deriveNodeUrl(settings[variable] ?? '', '127.0.0.1:0').replace('http://', ''))
}

/** Returns whether a node that runs with these settings has its HTTPS port open. */
export async function servesHttps(settings: Variables): Promise<boolean> {
  return findDomain(settings) !== null && (await isListening(settings, 'SOUK_HTTPS'))
}

/** Waits until the node serves HTTPS, for two minutes at most. Returns why it does not, or null. */
export function waitForCertificate({ settings, url }: Host, timeoutMs: number): Promise<string | null> {
  return waitWithProgress(
    async () => {
      if (await servesHttps(settings)) return null
      return (await fetchClusterStatus(url))?.certificate?.error ?? 'waiting for the certificate'
    },
    Math.min(timeoutMs, certificateTimeoutMs),
  )
}

/**
 * Waits until the node serves HTTPS.
 *
 * If there is no certificate yet and some of the domain's IP addresses don't respond, it returns a note
 * without waiting. No certificate is issued until the hosts at those addresses have joined.
 */
async function waitForHttps(host: Host, timeoutMs: number): Promise<Omit<Outcome, 'view'>> {
  const { machine, settings, url } = host
  const domain = findDomain(settings)
  if (domain === null) return { notes: [], failure: null }
  const variable = settings['SOUK_HTTP_REDIRECT'] ? 'SOUK_HTTP_REDIRECT' : 'SOUK_HTTPS'
  await waitUntil(() => isListening(settings, variable), openTimeoutMs)
  // A delegated name leads only to the hosts that respond, so its certificate waits for no other host.
  const isBalanced = (await lookUpNames(machine, settings)).delegation?.balancedNames.includes(domain)
  const addresses = (isBalanced ? [] : await machine.resolve(domain)).map((one) =>
    withPortOf(one, settings[variable]),
  )
  const missing = (await findUnreachable(addresses)).join(', ')
  const remedy = 'Join those hosts, open that port in their firewalls, or delete their DNS records.'
  if (!(await fetchClusterStatus(url))?.certificate?.expiresAt) {
    const note = `HTTPS opens when all addresses of ${domain} respond. Waiting for: ${missing}. ${remedy}`
    if (missing !== '') return { notes: [note], failure: null }
    machine.report(`Getting the certificate for ${domain}.`)
  }
  const blocker = await waitForCertificate(host, timeoutMs)
  return {
    notes: missing === '' ? [] : [`Some addresses of ${domain} don't respond: ${missing}. ${remedy}`],
    failure: blocker && `HTTPS is not open yet, and the node keeps trying: ${blocker}`,
  }
}

/**
 * Starts, restarts or reloads the node as its settings require.
 * @throws CliError
 */
export async function activate(host: Host, isConfirmed: boolean): Promise<void> {
  const { machine } = host
  const running = machine.readRunningSettings()
  if (running === null) machine.report('Starting the node.')
  // Reload a running node even if it will be restarted below. The restart request uses the admin token from
  // the settings. If that token has just changed, the node accepts it only after a reload.
  else if ((await fetchOwnStatus(host)) !== null) await machine.control('reload')
  if (running !== null && isOutdated(host, running)) {
    machine.report('The settings are saved. Restarting the node to apply them.')
    await machine.restart(running, host.settings, isConfirmed)
  }
  await machine.control('start')
}

/**
 * Runs the node with its settings, and waits until it is healthy.
 * @throws CliError
 */
export async function applySettings(host: Host, { wait, yes }: HostCall['flags']): Promise<Outcome> {
  await activate(host, yes)
  return await settle(host, wait)
}

/**
 * Waits like `waitUntilServing`, and then for HTTPS. Returns the cluster status, with warnings for the
 * operator.
 * @throws CliError
 */
export async function settle(
  host: Host,
  timeoutMs: number,
  options = { waitsForData: true },
): Promise<Outcome> {
  await waitUntilServing(host, timeoutMs, options)
  // Remove `--expect 1` now that the cluster exists. With that flag, a node that has lost its disk would
  // create a new, empty shop.
  if (host.stored['SOUK_EXPECT'] === '1') await host.save({ SOUK_EXPECT: '' })
  const { notes, failure } = await waitForHttps(host, timeoutMs)
  const view = await fetchClusterStatus(host.url)
  if (view === null) throw new CliError('the node has stopped responding; see `sudo journalctl -u souk`')
  return { view, failure, notes: [...notes, ...listWarnings(host, view)] }
}

function listWarnings({ machine, settings }: Host, { condition, members, isCopy }: ClusterView): string[] {
  // The commands check the certificate and the delegation themselves. The status lags behind a change of those.
  const troubles = condition.troubles.filter(
    ({ kind }) => !['certificate', 'alias', 'delegation'].includes(kind),
  )
  const canAlert = Object.keys(settings).some((name) => /^SOUK_(SMTP|HEARTBEAT)_URL/.test(name))
  return [
    ...troubles.map(({ sentence, remedy }) => `${sentence} ${remedy ?? ''}`.trim()),
    members.length === 2 && 'With two hosts, orders wait when either is down. Join a third.',
    !isCopy && !settings['SOUK_BACKUP_TO'] && 'This host makes no backups. See `souk help configure`.',
    !isCopy && !canAlert && 'This host can’t send alerts about failures. See `souk help alerts`.',
    !machine.isClockSynchronized() && 'No time server sets this clock. Run `sudo timedatectl set-ntp true`.',
  ].filter((text) => typeof text === 'string')
}

/** Formats the result of a host command: `headline`, the warnings, and the next steps. */
export function toResult(
  { view, notes, failure }: Outcome,
  headline: string,
  next: { text?: string; json?: object } = {},
) {
  const warnings = [failure, ...notes].filter((warning) => typeof warning === 'string')
  const lines = [
    headline,
    ...warnings.map((warning) => `  - ${warning}`),
    ...(next.text ? ['', next.text] : []),
  ]
  return {
    json: { node: view.node, warnings, ...next.json },
    text: lines.join('\n'),
    exitCode: Number(failure !== null),
  }
}
