import type { Core } from '#node/core/core.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/**
 * Returns a trouble if this node is not eligible to vote, although no operator is known to have chosen that.
 * That is the state between the two steps of a removal that was not recorded. Only the node itself knows its `--not-eligible`.
 */
export function findUnfinishedRemoval({ members, nodeConfig, selfId }: Core): Trouble[] {
  const self = members.get(selfId)
  if (self === null || self.eligible || self.ineligibleByChoice || self.removal || !nodeConfig.eligible)
    return []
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

/** Returns a trouble for each member whose recorded removal is under way. */
export function findRemovals({ members }: Core): Trouble[] {
  return members
    .list()
    .filter(({ removal }) => removal !== undefined)
    .map(({ node }) => ({
      kind: 'removing',
      nodes: [node],
      sentence: withValues('{node} is being removed.', { node }),
      remedy:
        'The removal finishes by itself when the other nodes have its data and its vote. Keep the node running.',
    }))
}
