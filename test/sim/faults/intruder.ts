import type { MemberList, announcementTopic, heartbeatTopic } from '#node/core/cluster/messages.ts'
import type { Hello } from '#node/core/network/handshake.ts'
import type { MessageOf } from '#node/core/network/messages.ts'
import type { TransportHandlers } from '#node/core/network/port.ts'
import type { RaftMessage } from '#node/core/raft/types.ts'
import { application } from '#server/modules.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import { SimClock } from '#test/sim/machines/scheduler.ts'
import type { SimTransport } from '#test/sim/machines/transport.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { ClusterId, Digest, IncarnationId, MemberId, Term } from '#util/ids.ts'

const maxInteger = Number.MAX_SAFE_INTEGER
const digest = 'f'.repeat(64) as Digest
const incarnation = 'f'.repeat(32) as IncarnationId
const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
}

/**
 * A non-member that holds the cluster secret, and sends forged messages that would break the cluster if
 * accepted.
 */
export class Intruder {
  readonly id: MemberId
  readonly #cluster: Cluster
  readonly #clusterId: ClusterId
  readonly #knows: Hello['knows']
  readonly #transport: SimTransport

  /** `knows` is the incarnation of each peer that the intruder claims to have seen. */
  constructor(cluster: Cluster, number: number, knows: Hello['knows'] = null) {
    const [known] = cluster
      .incarnations()
      .flatMap(({ incarnation }) => incarnation.stores.log.identity().clusterId ?? [])
    if (known === undefined) throw new Error('an intruder needs a cluster')
    this.#cluster = cluster
    this.#clusterId = known
    this.#knows = knows
    this.id = `intruder${number}` as MemberId
    this.#transport = cluster.network.transport({
      id: this.id,
      p2p: `10.6.6.${number}:7000`,
      clock: new SimClock(cluster.scheduler),
      random: cluster.random.fork(this.id),
      logger: silentLogger,
    })
    const hello = { clusterId: known, node: 'intruder', starts: maxInteger, incarnation }
    const end = { lastTerm: maxInteger, lastIndex: maxInteger }
    const fencing = { cluster: 'f'.repeat(32) as ClusterId, replaces: [known], signatures: ['made up'] }
    this.#transport.setHello({ ...hello, ...end, fencing })
  }

  /** Connects to every node, and keeps reconnecting. */
  async connect(): Promise<void> {
    await this.#transport.start(this.#handlers())
    this.#transport.setPeers(this.#cluster.hosts.map(({ id, nodeConfig }) => ({ id, p2p: nodeConfig.p2p })))
  }

  /** The number of nodes that accepted a connection. */
  get rpc(): number {
    return this.#transport.connected().length
  }

  disconnect(): void {
    this.#cluster.network.crash(this.id)
  }

  /** Sends every forged message once to every connected node. */
  attack(): void {
    const terms = this.#cluster
      .incarnations()
      .map(({ incarnation }) => incarnation.replica.parts.raftDriver.raft.term)
    for (const { id } of this.#transport.connected())
      for (const term of [...terms, Math.max(...terms) + 1, maxInteger])
        for (const message of messages(term)) this.#transport.send(id, message)
    this.#transport.publish('announcement', this.#lease())
    this.#transport.publish('heartbeat', this.#failureDetector())
  }

  #handlers(): TransportHandlers {
    return {
      protocol: application,
      peerConnected: () => undefined,
      peerDisconnected: () => undefined,
      raft: () => undefined,
      request: async (_from, kind) => {
        if (kind === 'members') return this.#list()
        throw new SoukError('not-found', 'an intruder does no work')
      },
      gossip: () => 'ignore',
      admit: () => undefined,
      knows: () => this.#knows,
    }
  }

  #list(): MemberList & ShopFields {
    return {
      clusterId: this.#clusterId,
      currency: 'USD',
      currencyDigits: 2,
      membersVersion: maxInteger,
      members: [],
      clusterLevel: null,
      removed: this.#cluster.hosts.map(({ id }) => id),
      term: maxInteger,
      primary: this.id,
      catalogVersion: maxInteger,
      revocationsIndex: maxInteger,
      clusterTimeMs: maxInteger,
      placements: [],
    }
  }

  #lease(): MessageOf<typeof announcementTopic> & ShopFields {
    return {
      term: maxInteger,
      primary: this.id,
      catalogVersion: maxInteger,
      membersVersion: maxInteger,
      ordersIndex: maxInteger,
      revocationsIndex: maxInteger,
      settingsIndex: maxInteger,
      voters: [this.id],
      learners: [],
      configIndex: maxInteger,
      configTerm: 1,
      calendar: { offsetMs: maxInteger, isDoubted: true },
      clusterTimeMs: maxInteger,
    }
  }

  #failureDetector(): MessageOf<typeof heartbeatTopic> & ShopFields {
    return {
      member: this.id,
      starts: 1,
      incarnation,
      age: maxInteger,
      sequence: maxInteger,
      draining: false,
      users: 0,
      activeUsers: 0,
      backlogs: [],
      carts: 0,
      undeliveredCarts: 0,
      underReplicatedCarts: 0,
      oldestUndeliveredMs: 0,
      oldestUnderReplicatedMs: 0,
      cartWatermark: { incarnation, after: 0, through: maxInteger },
      placedVersion: 0,
      handedOffVersion: 0,
      loadPercent: 0,
      catalogVersion: maxInteger,
      catalogDigest: digest,
      membersVersion: maxInteger,
      stopping: false,
      wallMs: 0,
    }
  }
}

/** The fields that the shop's modules add to the core's messages. */
type ShopFields = Record<string, unknown>

function messages(term: Term): RaftMessage[] {
  const entries = [{ index: 1, term, kind: 'noop', data: '' }] as const
  const end = { lastIndex: maxInteger, lastTerm: term }
  return [
    { kind: 'heartbeat', term, commitIndex: 1, round: 1 },
    { kind: 'append', term, previousIndex: 0, previousTerm: 0, entries, commitIndex: 1, round: 1 },
    { kind: 'pre-vote', term, ...end },
    { kind: 'vote', term, ...end, transfer: true },
    { kind: 'vote-reply', term, granted: true },
    { kind: 'heartbeat-reply', term, round: 1, lastIndex: maxInteger },
    { kind: 'timeout-now', term },
  ]
}
