import type { SlowCause } from '../../core/cluster/latency/verdict.ts'
import type { Core } from '../../core/wiring.ts'
import type { HealthIssue } from './health.ts'

const texts: { readonly [Cause in SlowCause | 'packets']: { why: string; check: string } } = {
  disk: { why: 'its disk is far slower than the others’', check: 'the volume and its limits' },
  cpu: { why: 'it gets too little CPU time', check: 'the CPU limits, steal time and swapping' },
  network: { why: 'its network loses or delays packets', check: 'the packet loss and the bandwidth' },
  packets: { why: 'its network drops full-size packets', check: 'the MTU' },
}

/** Names each slow node and its likely cause. */
export function findSlowNodes({ members, failureDetector, links }: Core): HealthIssue[] {
  return members.list().flatMap(({ id, node }) => {
    const reported = failureDetector.alive(id) ? failureDetector.lastHeartbeat(id)?.slow : undefined
    const cause = links.isBehindBlackHole(id) ? 'packets' : reported
    if (cause === undefined) return []
    return {
      kind: 'slow',
      nodes: [node],
      sentence: `${node} has given up its shoppers, because ${texts[cause].why}.`,
      remedy: `Check ${texts[cause].check} at ${node}. It returns by itself.`,
    }
  })
}
