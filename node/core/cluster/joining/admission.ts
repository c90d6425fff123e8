import { findNameConflict, declareMember, updateMember } from '#node/core/cluster/commands.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { MessageFields } from '#node/core/cluster/fields.ts'
import { describeSelf, type MemberJoin, type MemberRecord } from '#node/core/cluster/member.ts'
import type { ClusterStores } from '#node/core/cluster/members-table.ts'
import type { Members } from '#node/core/cluster/members.ts'
import { memberListSchema, membersRpc, joinSchema, type MemberList } from '#node/core/cluster/messages.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Environment } from '#util/environment.ts'
import { conflict, forbidden } from '#util/errors.ts'
import type { CommandId, MemberId } from '#util/ids.ts'
import { every, noPrimary } from '#util/timing.ts'

const memberListTimeoutMs = 1_500
/**
 * How often a node checks that its entry in the member list still matches its own addresses, zone and
 * release.
 */
const reconcileIntervalMs = 2_000
/** The maximum number of removed members' ids sent with the member list, most recent ones only. */
const removedSentMax = 1_000

type AdmissionOptions = Environment & {
  clusterTime: ClusterClock
  commands: { featureLevel: number }
  failureDetector: FailureDetector
  fields: MessageFields
  log: LogClient
  members: Members
  release: string
  rpc: RpcRouter
  stores: ClusterStores
  transport: Transport
}

/**
 * Admits new members through the log, serves the member list, and keeps this node's member record up to date.
 */
export class Admission {
  readonly #options: AdmissionOptions
  #isReconciling = false
  #hasComparedFlags = false

  constructor(options: AdmissionOptions) {
    this.#options = options
    options.rpc.handle(membersRpc, async (_from, { knownVersion = -1 }) => {
      const list = this.#list()
      return list.membersVersion > knownVersion ? list : { ...list, members: [], removed: [], placements: [] }
    })
  }

  /**
   * Starts proposing updates whenever this node's addresses, zone or release differ from its member record.
   */
  start(): void {
    // Check this node's entry in the member list as soon as the list changes, and not only periodically. The
    // zone in that entry decides which nodes store each user's data, so a late correction would move more
    // users.
    this.#options.members.changed.on(() => this.#reconcile())
    every(this.#options.clock, reconcileIntervalMs, () => this.#reconcile())
  }

  #reconcile(): void {
    const { selfId, members, logger } = this.#options
    const own = members.get(selfId)
    if (own === null) return
    this.#reportIgnoredFlags(own)
    const correction = this.#isReconciling ? null : this.#proposeCorrection(own)
    if (correction === null) return
    this.#isReconciling = true
    correction
      .catch((error: unknown) =>
        logger.debug({ reason: String(error) }, 'could not update the member record'),
      )
      .finally(() => {
        this.#isReconciling = false
      })
  }

  /** Warns once per start about flags that apply only at join time and differ from the member record. */
  #reportIgnoredFlags(own: MemberRecord): void {
    if (this.#hasComparedFlags) return
    this.#hasComparedFlags = true
    const { nodeConfig, logger } = this.#options
    const change = `change it with PATCH /api/admin/cluster/members/${own.node}`
    const flags = [
      { flag: '--name', given: nodeConfig.node, inUse: own.node, remedy: 'a member cannot be renamed' },
      { flag: '--capacity', given: nodeConfig.capacity, inUse: own.capacity, remedy: change },
      { flag: '--not-eligible', given: !nodeConfig.eligible, inUse: !own.eligible, remedy: change },
    ]
    for (const data of flags)
      if (data.given !== data.inUse)
        logger.warn(data, 'a flag has no effect, because the cluster has its own value')
  }

  /**
   * Proposes a command that updates this node's member record to its current addresses, release and zone, and
   * clears the `replaceable` mark. Returns null if the record is up to date.
   */
  #proposeCorrection(own: MemberRecord): Promise<unknown> | null {
    const { log } = this.#options
    const self = describeSelf(this.#options)
    const { id, url, p2p, level, release } = self
    if (!matchesRecord(own, { ...self, node: own.node }) || own.replaceable === true)
      return log.submit(updateMember, { id, url, p2p, level, release, replaceable: false })
    if (own.zone === self.zone) return null
    return log.submit(declareMember, { member: { ...self, node: own.node } })
  }

  #list(): MemberList {
    const { stores, members, log, clusterTime } = this.#options
    const { clusterId } = stores.log.identity()
    if (clusterId === null) throw noPrimary('this node is not in a cluster yet')
    const primary = log.primary()
    return {
      clusterId,
      membersVersion: members.version(),
      members: [...members.list()],
      removed: members.removed().slice(-removedSentMax),
      clusterLevel: members.clusterLevel(),
      senderLevel: this.#options.commands.featureLevel,
      term: primary?.term ?? 0,
      primary: primary?.id ?? null,
      catalogVersion: stores.shop.versions.current().version,
      ...this.#options.fields.collect(memberListSchema),
      clusterTimeMs: clusterTime.nowMs(),
      placements: members.placements().map((list) => ({ ...list, members: [...list.members] })),
    }
  }

  /**
   * Admits a node that has the cluster secret, and returns the new member list. The state machine decides,
   * but requests that are bound to fail are rejected here to keep them out of the log.
   */
  async admit(from: MemberId, request: { readonly member: MemberJoin }): Promise<MemberList> {
    const { members, log, random, fields, stores } = this.#options
    const { member } = request
    if (member.id !== from) throw forbidden('a node can request only its own membership')
    // Admit no node before `cluster.create` is applied, because that command fails once any member exists.
    if (!members.selfIsMember()) throw noPrimary('this node is not in a cluster yet')
    const refusal = fields.check(joinSchema, request)
    if (refusal !== null) throw conflict(refusal)
    if (!matchesRecord(members.get(from), member)) {
      const nameOwner = members.byName(member.node)
      if (nameOwner !== null && nameOwner.id !== from) this.#assertReplaceable(nameOwner)
      const id = `join:${from}:${Buffer.from(random.bytes(8)).toString('hex')}` as CommandId
      await this.#checkAddress(member)
      await log.propose(declareMember, id, { member }, { waitLocal: true })
      if (stores.shop.replicationMode() !== 'log') await this.fetchFromPrimary(memberListTimeoutMs)
    }
    if (members.get(from) === null) throw noPrimary('the member list is not up to date yet')
    return this.#list()
  }

  /**
   * Rejects a joining node whose advertised host name this member can't resolve. Otherwise the new node would
   * be unreachable as soon as its current connection drops.
   */
  async #checkAddress({ p2p }: MemberJoin): Promise<void> {
    const { transport, nodeConfig } = this.#options
    if ((await transport.resolve(p2p)).length > 0) return
    throw conflict(
      `${nodeConfig.node} finds no host for ${p2p}, this node's advertised address; ` +
        'give it another --p2p-public',
    )
  }

  /**
   * Throws `conflict` unless the member that has the joining node's name is marked as replaceable and is
   * still down.
   */
  #assertReplaceable(nameOwner: MemberRecord): void {
    const refusal = findNameConflict(nameOwner)
    if (refusal !== null) throw conflict(refusal)
    if (this.#options.failureDetector.alive(nameOwner.id))
      throw conflict(`${nameOwner.node} was to be replaced, but is alive; stop it first`)
  }

  /** Fetches the member list from the primary, so that a non-voter reads its own writes. */
  async fetchFromPrimary(timeoutMs: number): Promise<void> {
    const { log, selfId, members, rpc } = this.#options
    const primary = log.primary()
    if (primary === null || primary.id === selfId) return
    members.adopt(await rpc.request(primary.id, membersRpc, {}, { timeoutMs }))
  }
}

function matchesRecord(known: MemberRecord | null, join: MemberJoin): boolean {
  return (['node', 'url', 'p2p', 'level', 'release'] as const).every(
    (field) => known?.[field] === join[field],
  )
}
