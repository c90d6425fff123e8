import type { SlowCause } from '#node/core/cluster/latency/verdict.ts'
import type { Core } from '#node/core/core.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

const texts: Record<
  SlowCause | 'packets',
  (values: { node: string }) => Pick<Trouble, 'sentence' | 'remedy'>
> = {
  disk: (values) => ({
    sentence: withValues(
      '{node} has handed off its shoppers, because its disk is far slower than the others’.',
      values,
    ),
    remedy: withValues('Check the volume and its limits at {node}. It serves again once it is fast.', values),
  }),
  cpu: (values) => ({
    sentence: withValues('{node} has handed off its shoppers, because it gets too little CPU time.', values),
    remedy: withValues(
      'Check the CPU limits, steal time and swapping at {node}. It serves again once it is fast.',
      values,
    ),
  }),
  network: (values) => ({
    sentence: withValues(
      '{node} has handed off its shoppers, because its network loses or delays packets.',
      values,
    ),
    remedy: withValues(
      'Check the packet loss and the bandwidth at {node}. It serves again once it is fast.',
      values,
    ),
  }),
  packets: (values) => ({
    sentence: withValues(
      '{node} has handed off its shoppers, because its network drops full-size packets.',
      values,
    ),
    remedy: withValues('Check the MTU at {node}. It serves again once its packets arrive.', values),
  }),
}

/** Names each slow node and its likely cause. */
export function findSlowNodes({ members, failureDetector, links }: Core): Trouble[] {
  return members.list().flatMap(({ id, node }) => {
    const reported = failureDetector.alive(id) ? failureDetector.lastHeartbeat(id)?.slow : undefined
    const cause = links.isBehindBlackHole(id) ? 'packets' : reported
    return cause === undefined ? [] : { kind: 'slow', nodes: [node], ...texts[cause]({ node }) }
  })
}
