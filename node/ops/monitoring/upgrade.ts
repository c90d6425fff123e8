import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { UpgradeStatus } from '#node/core/cluster/upgrades.ts'
import { formatInstant } from '#node/core/log/outcome.ts'

type Input = UpgradeStatus & {
  readonly members: readonly Pick<MemberRecord, 'node' | 'level' | 'release'>[]
  /** The current calendar time (cluster time plus downtime), in Unix milliseconds. */
  readonly nowMs: number
}

/**
 * Returns the status of a rolling upgrade, for `/api/cluster`. `sentence` is null while this node is in no
 * cluster.
 */
export function describeUpgrade({ state, level, finalizesInMs, members, nowMs }: Input) {
  const finalizesAt = finalizesInMs === null ? null : formatInstant(nowMs + finalizesInMs)
  const groups = [...Map.groupBy(members, ({ release }) => release)]
  const releases = groups.map(([release, own]) => {
    const nodes = groups.length === 1 ? 'every node' : own.map(({ node }) => node).join(', ')
    return `Souk ${release} on ${nodes}`
  })
  const next = {
    none: '',
    rolling: ' The upgrade is under way, and every host can still go back to the previous release.',
    pending:
      ` The new features begin at ${finalizesAt?.slice(0, 16).replace('T', ' ')} UTC, or earlier with ` +
      'souk upgrade finalize. Until then every host can go back to the previous release.',
  }[state]
  const sentence = level === null ? null : `The shop runs ${releases.join(', and ')}.${next}`
  return { state, featureLevel: level, finalizesAt, sentence }
}
