/** Lets one node at a time restart, and only while the others can spare it. See README.md. */

import { z } from 'zod'
import { command, defineModule, failed, succeeded, type Database } from '#node/core/module.ts'
import { quorumSize } from '#node/core/raft/quorum.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import type { HealthIssue } from '#node/ops/monitoring/health.ts'
import { monitoringModule } from '#node/ops/monitoring/module.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { SoukError, conflict } from '#util/errors.ts'
import { idSchema } from '#util/id-schemas.ts'
import { parseNodeName, type NodeName } from '#util/ids.ts'

/**
 * How long a node may hold the restart lease. That is long enough to wait two minutes for a release that
 * never gets ready, and then to go back to the previous release.
 */
const leaseDurationMs = 5 * 60_000

type Lease = { readonly node: NodeName; readonly expiresAtMs: number }

function createTable({ meta }: Database) {
  return {
    get: () => meta.get<Lease | null>('restart_lease', null),
    set: (lease: Lease) => meta.set('restart_lease', lease),
    delete: () => meta.delete('restart_lease'),
  }
}
type Rows = { readonly restartLease: ReturnType<typeof createTable> }

const body = z.object({ node: idSchema(parseNodeName) })

const acquireLease = command('restart.acquire', {
  level: 1,
  body,
  apply(rows: Rows & CoreRows, { node }) {
    const nowMs = rows.clusterTimeMs()
    const lease = rows.restartLease.get()
    if (lease !== null && lease.node !== node && lease.expiresAtMs > nowMs)
      return failed('conflict', `${lease.node} is restarting.`)
    rows.restartLease.set({ node, expiresAtMs: nowMs + leaseDurationMs })
    return succeeded(null)
  },
})

const releaseLease = command('restart.release', {
  level: 1,
  body,
  apply({ restartLease }: Rows, { node }) {
    if (restartLease.get()?.node === node) restartLease.delete()
    return succeeded(null)
  },
})

/**
 * The cluster-wide issues that a restart would make worse, and that therefore block it. A failing backup, for
 * example, doesn't block a restart.
 */
const redundancyIssues = new Set<HealthIssue['kind']>(['few-voters', 'few-disks', 'replicating', 'cut-link'])

function checkDispensable({ node, members, condition }: ClusterView, acceptsDowntime: boolean): void {
  const issue =
    condition.troubles.find(({ kind }) => condition.state === 'waiting' || redundancyIssues.has(kind)) ??
    members.flatMap((member) => (member.node === node ? [] : member.troubles))[0]
  if (issue !== undefined) throw conflict(issue.sentence)
  const unseen = members.find(({ alive }) => !alive)
  if (unseen !== undefined) throw conflict(`${unseen.node} has not responded yet.`)
  const voters = members.filter(({ voter }) => voter)
  if (acceptsDowntime || voters.filter((voter) => voter.node !== node).length >= quorumSize(voters.length))
    return
  const message =
    members.length === 1
      ? `${node} is the only node, so the shop is closed while it restarts`
      : `with fewer than three voters, orders wait while ${node} restarts`
  throw new SoukError('needs-confirmation', message, { confirm: 'downtime' })
}

/** The lease that serializes planned restarts. */
export const restartsModule = defineModule({
  name: 'restarts',
  needs: [monitoringModule],
  meta: { restart_lease: 'voters' },
  rows: (database): Rows => ({ restartLease: createTable(database) }),
  commands: [acquireLease, releaseLease],
  create: ({ log, nodeConfig: { node } }, { cluster }) => ({
    restartLease: {
      /**
       * Acquires or renews the restart lease for this node, which should then stop immediately.
       * @throws `conflict` if the cluster can't spare the node now.
       * @throws `needs-confirmation` if the cluster is too small to ever spare it, unless `acceptsDowntime`
       * is set.
       */
      async acquire(acceptsDowntime = false): Promise<void> {
        checkDispensable(cluster.view(), acceptsDowntime)
        await log.submit(acquireLease, { node })
        try {
          // Check the cluster again after the commit. A member may have failed in the meantime, in which case
          // the commit had to wait for an election.
          checkDispensable(cluster.view(), acceptsDowntime)
        } catch (error) {
          await log.submit(releaseLease, { node })
          throw error
        }
      },
      /** Releases the lease if this node holds it. */
      release: () => log.submit(releaseLease, { node }),
    },
  }),
})
