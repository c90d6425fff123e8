import { fetchClusterStatus } from '#cli/client.ts'
import type { CommandResult } from '#cli/command.ts'
import { CliError, ConfirmationRequiredError } from '#cli/errors.ts'
import { waitUntil } from '#cli/wait.ts'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { readRecoveryCode } from '#server/backup/recovery-file.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { isHostSpecific, isShared, listSyncedVariables, toPortable } from '#server/hosts/host-settings.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { getErrorMessage } from '#util/errors.ts'
import { changeHost } from './change.ts'
import type { HostCall } from './flags.ts'
import { toChanges, Host, type Changes } from './host.ts'
import type { Machine } from './machine.ts'
import { connectOtherHosts } from './other-hosts.ts'
import { fetchOwnStatus, settle, toResult, type Outcome } from './service.ts'

/**
 * How long to wait until all members report the same settings. They learn of each other's settings within a
 * few heartbeats.
 */
const agreementTimeoutMs = 5_000
const syncCommand = '`sudo souk configure --sync`'

/** The arguments of `souk configure`. `signal` aborts when the operator interrupts the command. */
export type ConfigureCall = HostCall<{ readonly local: boolean; readonly sync: boolean }> & {
  readonly signal?: AbortSignal
}

/**
 * Which other hosts will get a change (`reachable`), and a sentence with the reason for each host that can't
 * (`skipped`).
 */
type Plan = {
  readonly others: ReturnType<typeof connectOtherHosts>
  readonly reachable: readonly MemberStatus[]
  readonly skipped: readonly string[]
}

/**
 * Applies settings on this host only, and waits until it is healthy.
 * @throws CliError or UsageError
 */
export async function reconfigure(host: Host, { flags, variables }: HostCall): Promise<Outcome> {
  await changeHost(host, toChanges(variables), flags)
  return await settle(host, flags.wait)
}

/** Returns the changes that concern all hosts. */
function selectShared(changes: Changes): Changes {
  const isForAll = (name: string): boolean => isShared(name) && !isHostSpecific(name, changes[name]!)
  return Object.fromEntries(Object.entries(changes).filter(([name]) => isForAll(name)))
}

/**
 * Probes the other members to find out which of their hosts can be changed. Returns null if there are no
 * other members.
 * @throws ConfirmationRequiredError if a host can't be changed and `isConfirmed` is false.
 */
async function planOthers(host: Host, changes: Changes, isConfirmed: boolean): Promise<Plan | null> {
  const fetchView = () => fetchOwnStatus(host)
  const view = await fetchView()
  if (view === null)
    throw new CliError(
      "this host's node does not respond, so the other hosts are unknown. " +
        'To change only this host, add --local',
    )
  const members = view.members.filter(({ node }) => node !== view.node)
  if (members.length === 0) return null
  const secrets = [host.read(['SOUK_SECRET_FILE']), changes].flatMap((one) => one['SOUK_SECRET_FILE'] || [])
  const others = connectOtherHosts(
    host.machine,
    secrets.map((text) => new Keyring(text)),
    async (member) => (await fetchView())?.members.find(({ peerId }) => peerId === member.peerId) ?? member,
  )
  const obstacles = await Promise.all(members.map((member) => others.findObstacle(member)))
  const skipped = members.flatMap(({ node }, index) =>
    obstacles[index] === null ? [] : `${node} can't be changed: ${obstacles[index]}.`,
  )
  if (skipped.length > 0 && !isConfirmed)
    throw new ConfirmationRequiredError(
      `nothing was changed.\n${skipped.join('\n')}\nTo change the other hosts, add --yes. ` +
        'That also permits ' +
        `restarts that interrupt the shop. Later, ${syncCommand} updates the hosts that were skipped.`,
    )
  return { others, reachable: members.filter((_, index) => obstacles[index] === null), skipped }
}

/**
 * Changes this host, and then the other hosts one at a time. If a host fails, the hosts that were already
 * changed are rolled back in reverse order.
 */
async function changeAll(host: Host, own: Changes, plan: Plan, { flags, signal }: ConfigureCall) {
  const { machine } = host
  const { goBack } = await changeHost(host, own, flags)
  const changed: { readonly node: string; readonly goBack: () => Promise<unknown> }[] = [
    { node: 'this host', goBack },
  ]
  const all = flags.sync ? toPortable(host.read(listSyncedVariables())) : {}
  const changes = { ...all, ...selectShared(own) }
  try {
    for (const member of plan.reachable) {
      if (signal?.aborted) throw new CliError('the command was interrupted.')
      const undo = await plan.others.change(member, changes, flags)
      changed.unshift({
        node: member.node,
        goBack: () => plan.others.change(member, undo, { ...flags, isUndo: true }),
      })
    }
  } catch (error) {
    const lines = [getErrorMessage(error)]
    for (const one of changed) {
      machine.report(`Rolling back the change on ${one.node}.`)
      await one.goBack().then(
        () => lines.push(`The change was rolled back on ${one.node}.`),
        (cause: unknown) =>
          lines.push(
            `The change could not be rolled back on ${one.node}: ${getErrorMessage(cause)}`,
            `When that is fixed, run ${syncCommand} on a host whose settings are right.`,
          ),
      )
    }
    throw new (error instanceof ConfirmationRequiredError ? ConfirmationRequiredError : CliError)(
      lines.join('\n'),
    )
  }
}

async function isAgreed({ url }: Host): Promise<boolean> {
  const view = await fetchClusterStatus(url)
  return view?.condition.troubles.some(({ kind }) => kind === 'settings-differ') !== true
}

/**
 * Runs `souk configure`.
 * @throws CliError or UsageError
 */
export async function configure(machine: Machine, call: ConfigureCall): Promise<CommandResult> {
  const { flags } = call
  if (flags.local && flags.sync) throw new UsageError('--local and --sync: give only one')
  const host = new Host(machine)
  if (host.readClusterId() === null)
    throw new CliError('this host has no shop; run `souk init` or `souk join` first')
  const readCode = (): string | null => readRecoveryCode(host.stored['SOUK_RECOVERY_FILE'] ?? null)
  const code = readCode()
  const changes = toChanges(call.variables)
  const isForAll = flags.sync || (!flags.local && Object.keys(selectShared(changes)).length > 0)
  const plan = isForAll ? await planOthers(host, changes, flags.yes) : null
  if (plan === null) await changeHost(host, changes, flags)
  else {
    await changeAll(host, changes, plan, call)
    await waitUntil(() => isAgreed(host), agreementTimeoutMs)
  }
  const outcome = await settle(host, flags.wait, { waitsForData: false })
  const { reachable = [], skipped = [] } = plan ?? {}
  const hosts = [outcome.view.node, ...reachable.map(({ node }) => node)]
  const text =
    readCode() === code
      ? ''
      : `The recovery file has changed. Store ${host.stored['SOUK_RECOVERY_FILE']} elsewhere again.`
  const remedy = `Once that is fixed, run ${syncCommand} here, or give that node the settings by hand.`
  const result = toResult(
    { ...outcome, notes: [...skipped.map((line) => `${line} ${remedy}`), ...outcome.notes] },
    `${new Intl.ListFormat('en').format(hosts)} ${hosts.length === 1 ? 'runs' : 'run'} with these settings.`,
    { text, json: { hosts } },
  )
  return skipped.length === 0 ? result : { ...result, exitCode: 1 }
}
