import type { Collector } from '#util/metrics.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import type { ClusterView } from './status.ts'

/** Returns the collector for this node's view of the cluster. */
export function statusCollector(cluster: { view(): ClusterView }): Collector {
  return ({ gauge }) => {
    const view = cluster.view()
    const { primary, members, condition } = view
    const count = (kind: string): number => condition.troubles.filter((one) => one.kind === kind).length
    gauge('term', 'The latest Raft term that this node knows.', view.term)
    gauge('primary_known', '1 while this node knows a primary, which orders need.', primary ? 1 : 0)
    gauge('is_primary', '1 while this node holds the lease.', Number(primary?.node === view.node))
    gauge('lease_remaining_seconds', 'Remaining time of this node’s lease.', view.leaseRemainingMs / 1_000)
    gauge('commit_index', 'The highest log index known to be committed.', view.commitIndex)
    gauge('applied_index', 'The highest log index applied.', view.appliedIndex)
    gauge('halted', '1 while this node has stopped applying the log.', Number(view.halted !== null))
    gauge('feature_level', 'The cluster’s feature level.', view.upgrade.featureLevel ?? 0)
    for (const [kind, { severity, page }] of Object.entries(troubleKinds))
      gauge('troubles', 'The troubles that souk status lists, by kind.', count(kind), {
        kind,
        severity,
        page,
      })
    gauge('catalog_version', 'The version of this node’s catalog replica.', view.catalog.version)
    gauge('members', 'Members of the cluster.', members.length)
    const aliveCount = members.filter(({ alive }) => alive).length
    gauge('members_alive', 'Members that this node considers alive.', aliveCount)
    const hasSibling = count('second-shop') > 0
    gauge('second_shop', '1 while another shop with the same origin is running.', Number(hasSibling))
    const hasJumped = count('wrong-clock') > 0
    gauge('clock_jumped', '1 while invoices are on hold because the clocks have jumped.', Number(hasJumped))
    const cutLinks = condition.troubles.filter(
      ({ kind, nodes }) => kind === 'cut-link' && nodes.includes(view.node),
    )
    for (const { node: peer } of members.filter(({ node }) => node !== view.node)) {
      const isCut = cutLinks.some(({ nodes }) => nodes.includes(peer))
      gauge('link_cut', '1 for a live member that this node cannot reach directly.', Number(isCut), { peer })
    }
  }
}
