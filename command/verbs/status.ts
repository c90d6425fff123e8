import type { ClusterView, MemberView } from '../../node/cluster/view.ts'
import { duration } from '../../node/process/flag-values.ts'
import { ask, ClusterClient, clusterFlags, viewAt } from '../client.ts'
import { Failure } from '../failure.ts'
import { Progress, tableText } from '../terminal.ts'
import { defineVerb } from '../verb.ts'
import { poll, slowPollIntervalMs } from '../wait.ts'

function roleOf({ primary, voter, draining }: MemberView): string {
  const role = primary ? 'primary' : voter ? 'voter' : 'member'
  return draining ? `${role}, drains` : role
}

function textOf({ node, condition, members }: ClusterView): string {
  const rows = members.map((member) => [
    member.node,
    roleOf(member),
    member.alive ? 'alive' : 'dead',
    String(member.users),
    String(member.carts),
    `${member.loadPercent} %`,
    member.url,
  ])
  const troubles = condition.troubles.flatMap(({ sentence, remedy }, index) => [
    ...(index === 0 ? [] : [sentence]),
    ...(remedy === null ? [] : [`  ${remedy}`]),
  ])
  const head = ['NODE', 'ROLE', 'STATE', 'SHOPPERS', 'CARTS', 'LOAD', 'URL']
  return [condition.sentence, ...troubles, '', tableText([head, ...rows]), '', `As ${node} sees it.`].join(
    '\n',
  )
}

function isBeyondWaiting({ condition: { troubles } }: ClusterView): boolean {
  return troubles.length === 1 && troubles[0]?.kind === 'unavailable'
}

/** The view of the node at this address, once it serves shoppers and all is well. Throws Failure when that takes too long. */
async function wellAt(url: string, timeoutMs: number): Promise<ClusterView> {
  const progress = new Progress()
  let last = `no node answers at ${url}`
  const view = await poll(
    async () => {
      const [ready, found] = await Promise.all([ask(`${url}/readyz`), viewAt(url)])
      if (found !== null) last = found.condition.sentence
      if (ready?.ok === true && found?.condition.state === 'well') return found
      // Waiting does not bring back what no member has.
      if (found !== null && isBeyondWaiting(found)) return found
      progress.show(last)
      return null
    },
    timeoutMs,
    slowPollIntervalMs,
  )
  progress.clear()
  if (view === null) throw new Failure(`all is not well yet: ${last}`)
  if (isBeyondWaiting(view)) throw new Failure(`${view.condition.sentence} ${view.condition.remedy}`)
  return view
}

export const verb = defineVerb({
  summary: 'says how the cluster is',
  details: 'With --wait it is the step between the restarts of two nodes.',
  examples: ['souk status', 'souk status --wait 5m'],
  operands: [],
  flags: {
    ...clusterFlags,
    wait: {
      value: 'TIME',
      help: 'waits so long until the asked node serves, all data is copied and all is well; fails when that does not happen',
      schema: duration,
      optional: true,
    },
  },
  async run({ flags }) {
    const view =
      flags.wait === null ? await ClusterClient.of(flags).view() : await wellAt(flags.url, flags.wait)
    return { json: view, text: textOf(view) }
  },
})
