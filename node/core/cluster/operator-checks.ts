/**
 * Refuses an operator's action that can't finish with the members that are up, before it changes anything.
 * Liveness is only a hint, so an action that passes may still be interrupted. See README.md.
 */

import { isMajority } from '#node/core/raft/quorum.ts'
import type { RaftConfig } from '#node/core/raft/types.ts'
import { SoukError, conflict } from '#util/errors.ts'
import { formatList } from '#util/format-list.ts'
import type { MemberId } from '#util/ids.ts'
import type { MemberRecord } from './member.ts'
import { nextVoterChange, type VoterCandidate } from './voters.ts'

/** The members and the voters, as the node that carries out the action sees them. */
export type ClusterSituation = {
  readonly members: readonly (MemberRecord & { readonly alive: boolean })[]
  readonly voters: readonly MemberId[]
}

/** More steps than the primary needs to replace all five voters, at three steps each. */
const stepsMax = 30

/**
 * Returns whether the primary would take the vote from `leaving`, if no member started or stopped. It plays
 * through the primary's own decisions, so that the two can't disagree.
 */
function wouldLoseVote({ members, voters }: ClusterSituation, leaving: MemberId, primary: MemberId): boolean {
  const candidates = members.map(({ id, zone, eligible, alive }): VoterCandidate => {
    return { id, zone, eligible: eligible && id !== leaving, alive, caughtUp: alive, deadForMs: 0 }
  })
  const fixed = { members: candidates, replaceVoterAfterMs: Infinity, quietForMs: Infinity }
  let config: RaftConfig = { voters, learners: [] }
  for (let step = 0, self = primary; step < stepsMax && config.voters.includes(leaving); step += 1) {
    const decision = nextVoterChange({ ...fixed, config, self })
    if (decision.kind === 'none') break
    if (decision.kind === 'change') config = decision.config
    else self = decision.to
  }
  return !config.voters.includes(leaving)
}

/**
 * Checks that the member `id` can give up its vote.
 * @throws `conflict` if that needs a member that is down.
 */
export function checkRetirement(situation: ClusterSituation, id: MemberId): void {
  const { members, voters } = situation
  const isAlive = (voter: MemberId): boolean => members.some((member) => member.id === voter && member.alive)
  const down = members.filter((member) => member.id !== id && member.eligible && !member.alive)
  // Without a majority, no command commits anyway, and its error has the better advice.
  if (down.length === 0 || !isMajority(voters, isAlive)) return
  if (wouldLoseVote(situation, id, voters.find(isAlive)!)) return
  const leaving = members.find((member) => member.id === id)?.node
  const names = formatList(
    down.map(({ node }) => node),
    'and',
  )
  const message = `the cluster can’t do without the vote of ${leaving} now; start or remove ${names} first`
  throw conflict(message)
}

/**
 * Checks that another member can take over the shoppers of the member `id`.
 * @throws `needs-confirmation`
 */
export function checkDrain({ members }: ClusterSituation, id: MemberId): void {
  const serving = members.filter(({ alive, draining, capacity }) => alive && !draining && capacity > 0)
  if (serving.length !== 1 || serving[0]?.id !== id) return
  const message = `no other member can take over the shoppers of ${serving[0].node}, so it would keep them`
  throw new SoukError('needs-confirmation', message, { confirm: 'all-drained' })
}

/**
 * Checks that the member `id` can become the primary.
 * @throws `conflict`
 */
export function checkTransfer({ members, voters }: ClusterSituation, id: MemberId): void {
  const { node, alive } = members.find((member) => member.id === id)!
  if (!voters.includes(id)) throw conflict(`${node} is not a voter`)
  if (!alive) throw conflict(`${node} is down; start it first`)
}
