import type { SlowCause } from '#node/core/cluster/latency/verdict.ts'
import type { Core } from '#node/core/core.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

const texts: Record<SlowCause | 'packets', (node: string) => Pick<Trouble, 'sentence' | 'remedy'>> = {
  disk: (node) => ({
    sentence: withValues(
      '{node} has handed off its shoppers, because its disk is far slower than the others’.',
      { node },
    ),
    remedy: withValues('Check the volume and its limits at {node}. It serves again once it is fast.', {
      node,
    }),
  }),
  cpu: (node) => ({
    sentence: withValues('{node} has handed off its shoppers, because it gets too little CPU time.', {
      node,
    }),
    remedy: withValues(
      'Check the CPU limits, steal time and swapping at {node}. It serves again once it is fast.',
      {
        node,
      },
    ),
  }),
  network: (node) => ({
    sentence: withValues('{node} has handed off its shoppers, because its network loses or delays packets.', {
      node,
    }),
    remedy: withValues(
      'Check the packet loss and the bandwidth at {node}. It serves again once it is fast.',
      { node },
    ),
  }),
  packets: (node) => ({
    sentence: withValues('{node} has handed off its shoppers, because its network drops full-size packets.', {
      node,
    }),
    remedy: withValues('Check the MTU at {node}. It serves again once its packets arrive.', { node }),
  }),
}

/** Names each slow node and its likely cause. */
export function findSlowNodes({ members, failureDetector, links }: Core): Trouble[] {
  return members.list().flatMap(({ id, node }) => {
    const reported = failureDetector.alive(id) ? failureDetector.lastHeartbeat(id)?.slow : undefined
    const cause = links.isBehindBlackHole(id) ? 'packets' : reported
    return cause === undefined ? [] : { kind: 'slow', nodes: [node], ...texts[cause](node) }
  })
}
