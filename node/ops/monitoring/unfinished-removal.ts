import { targetVoterCount } from '#node/core/cluster/voters.ts'
import type { Core } from '#node/core/core.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/**
 * Returns a trouble if this node is not eligible to vote, although no operator is known to have chosen that.
 * That is the state between the two steps of a removal. Only the node itself knows its `--not-eligible`.
 */
export function findUnfinishedRemoval({ members, nodeConfig, selfId }: Core): Trouble[] {
  const self = members.get(selfId)
  if (self === null || self.eligible || self.ineligibleByChoice || !nodeConfig.eligible) return []
  const { node } = self
  return [
    {
      kind: 'unfinished-removal',
      nodes: [node],
      sentence: withValues('The removal of {node} has not finished, and {node} is not eligible to vote.', {
        node,
      }),
      remedy: withValues('Finish the removal of {node} or cancel it, on the cluster page.', { node }),
    },
  ]
}

/**
 * Returns a trouble for each member that is not eligible and can't report why, because it runs a release
 * below feature level 4. It returns none if the shop has all the voters that its members allow.
 */
export function findUnexplainedMembers({ members }: Core): Trouble[] {
  const all = members.list()
  const others = all.filter(({ eligible }) => !eligible)
  if (targetVoterCount(all.length - others.length) === targetVoterCount(all.length)) return []
  return others
    .filter(({ level }) => level < 4)
    .map(({ node }) => ({
      kind: 'unfinished-removal',
      nodes: [node],
      sentence: withValues('{node} is not eligible to vote, so the shop has fewer voters.', { node }),
      remedy:
        'Unless you have chosen that, cancel its removal on the cluster page before you restart a voter.',
    }))
}
