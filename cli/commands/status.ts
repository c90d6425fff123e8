import { timeFlag, tryFetch, ClusterClient, clusterFlags } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { CliError } from '#cli/errors.ts'
import { readDataDirectory } from '#cli/host/settings-file.ts'
import { formatTable } from '#cli/terminal.ts'
import { waitWithProgress } from '#cli/wait.ts'
import type { ClusterView, MemberStatus } from '#node/ops/monitoring/status.ts'
import { formatDuration } from '#util/durations.ts'
import { isTroubleKind, troubleKinds } from '#util/trouble-kinds.ts'

function formatRole({ primary, voter, preferred, draining }: MemberStatus): string {
  const role = primary ? 'primary' : voter ? 'voter' : 'member'
  return [role, preferred && 'preferred', draining && 'draining'].filter(Boolean).join(', ')
}

function formatStatus({ node, condition, members }: ClusterView): string {
  // Show the members' HTTP URLs only if they are all different, and otherwise their p2p addresses. Hosts that
  // were set up by `souk init` or `souk join` all have the same loopback URL.
  const hasOwnUrls = new Set(members.map((member) => member.url)).size === members.length
  const rows = members.map((member) => [
    member.node,
    formatRole(member),
    member.alive ? 'alive' : 'dead',
    String(member.users),
    String(member.carts),
    `${member.loadPercent} %`,
    hasOwnUrls ? member.url : member.p2p,
  ])
  const troubles = condition.troubles.flatMap(({ sentence, remedy }, index) =>
    [index > 0 && sentence, remedy && `  ${remedy}`].filter((text) => typeof text === 'string'),
  )
  const head = ['NODE', 'ROLE', 'STATE', 'SHOPPERS', 'CARTS', 'LOAD', hasOwnUrls ? 'URL' : 'ADDRESS']
  // The members don't talk to a removed node, which would list them all as dead.
  const table = members.some((member) => member.node === node) ? [formatTable([head, ...rows]), ''] : []
  return [condition.sentence, ...troubles, '', ...table, `Reported by ${node}.`].join('\n')
}

function formatCertificate(certificate: ClusterView['certificate']): string | null {
  if (certificate?.state !== 'valid') return null
  const { names, expiresAt, renewsAt, source } = certificate
  const renewal =
    source === 'acme' && renewsAt !== null ? `, and is due for renewal on ${renewsAt.slice(0, 10)}` : ''
  return `The certificate for ${names.join(', ')} is valid until ${expiresAt?.slice(0, 10)}${renewal}.`
}

function formatBackup({ backup, isCopy }: ClusterView): string | null {
  if (backup === null && !isCopy) return 'This shop has no continuous backup, because --backup-to is not set.'
  if (!backup || backup.isBehind) return null
  if (backup.ageMs === null) return 'No copy in the bucket is known yet.'
  const state = backup.lagMs === 0 ? 'no change is waiting' : 'newer changes are being uploaded'
  return `The newest copy in the bucket is ${formatDuration(backup.ageMs)} old; ${state}.`
}

/**
 * Returns the health problems that `--wait` waits for, before the operator restarts the next node.
 *
 * Problems whose kind is marked `allowsRestart` are left out, because a restart may be what fixes them. For
 * example, a faulty extension must not block the upgrade that replaces it.
 */
function listOngoing({ condition }: ClusterView): ClusterView['condition']['troubles'] {
  return condition.troubles.filter(({ kind }) => !isTroubleKind(kind) || !troubleKinds[kind].allowsRestart)
}

function hasOnlyUnavailableData(view: ClusterView): boolean {
  const troubles = listOngoing(view)
  return troubles.length === 1 && troubles[0]?.kind === 'unavailable'
}

/**
 * Waits until the client's node is ready and the cluster is healthy, and returns the status.
 * @throws CliError on timeout.
 */
async function waitUntilHealthy(client: ClusterClient, timeoutMs: number): Promise<ClusterView> {
  const { url } = client
  let view = null as ClusterView | null
  const blocker = await waitWithProgress(async () => {
    const [ready, found] = await Promise.all([tryFetch(`${url}/readyz`), client.tryFetchStatus()])
    view = found ?? view
    const isHealthy = ready?.ok === true && found !== null && listOngoing(found).length === 0
    // Stop waiting when the cluster is healthy. Also stop if the only problem is data that no member has,
    // because waiting can't bring that data back.
    if (isHealthy || (found !== null && hasOnlyUnavailableData(found))) return null
    return view === null ? `no node responds at ${url}` : (listOngoing(view)[0] ?? view.condition).sentence
  }, timeoutMs)
  if (blocker !== null || view === null) throw new CliError(`the cluster is not healthy yet: ${blocker}`)
  const [left] = listOngoing(view)
  if (left !== undefined) throw new CliError(`${left.sentence} ${left.remedy}`)
  return view
}

/**
 * Throws a `CliError` with the reason if this host's node has stopped permanently, so that the operator is
 * not advised to start it. Only root can read the reason from the data directory.
 */
async function explainStop(): Promise<void> {
  if (process.getuid?.() !== 0) return
  const { peekStaleReason } = await import('#server/offline.ts')
  const reason = peekStaleReason(readDataDirectory())
  if (reason !== null) throw new CliError(`this host's node has stopped permanently: ${reason}`)
}

/** `souk status`: prints the cluster's health and members. */
export const command = defineCommand({
  summary: 'show the cluster’s health and members',
  details:
    'It exits with 1 unless the cluster is healthy. Use --wait between the nodes of a rolling restart.',
  examples: ['souk status', 'souk status --wait 5m'],
  operands: [],
  flags: {
    ...clusterFlags,
    wait: timeFlag(
      'wait up to TIME until the node is ready, all data is replicated and the cluster is healthy',
    ),
  },
  async run({ flags }) {
    const client = ClusterClient.fromFlags(flags)
    const status = flags.wait === null ? client.fetchStatus() : waitUntilHealthy(client, flags.wait)
    const view = await status.catch(async (error: unknown) => {
      await explainStop()
      throw error
    })
    const lines = [
      formatStatus(view),
      view.faultTolerance?.sentence,
      view.isCopy && 'This shop is a copy: it sends nothing, takes no online payments and writes no backups.',
      view.upgrade.sentence,
      ...[view.certificate, ...view.aliases].map(formatCertificate),
      ...(view.dns ? [view.dns, ...view.dns.formerHosts] : []).map(({ sentence }) => sentence),
      formatBackup(view),
    ]
    const text = lines.filter(Boolean).join('\n')
    return { json: view, text, exitCode: Number(flags.wait === null && view.condition.state !== 'well') }
  },
})
