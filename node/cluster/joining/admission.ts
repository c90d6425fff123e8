import type { Environment } from '../../kit/environment.ts'
import { checkCurrencyFlag } from '../../kit/currencies.ts'
import { Fault } from '../../kit/faults.ts'
import { every } from '../../kit/waits.ts'
import type { CommandId, MemberId } from '../../kit/ids.ts'
import type { LogClient } from '../../log/client.ts'
import { lowestLevel } from '../../log/commands.ts'
import type { CommandBody } from '../../log/commands.ts'
import type { LogClock } from '../../log/log-clock.ts'
import type { Peers } from '../../network/peers.ts'
import type { Transport } from '../../network/port.ts'
import { clusterCommands } from '../commands.ts'
import { nameRefusal } from '../decide.ts'
import { describeSelf } from '../member.ts'
import type { MemberJoin, MemberRecord } from '../member.ts'
import type { ClusterStores } from '../members-table.ts'
import type { Members } from '../members.ts'
import type { MemberList } from '../messages.ts'
import type { Presence } from '../presence.ts'

const memberListTimeoutMs = 1_500
/** How often a node compares its own entry in the member list with its flags. */
const reconcileIntervalMs = 2_000
/** Members that were removed before so many others are not told of any more. Nobody takes a list with ten times as many. */
const removedToldMax = 1_000

type AdmissionOptions = Environment & {
  readonly logTime: Pick<LogClock, 'nowMs'>
  readonly stores: ClusterStores
  readonly peers: Pick<Peers, 'answer' | 'ask'>
  readonly members: Members
  readonly presence: Pick<Presence, 'alive'>
  readonly log: LogClient
  readonly transport: Pick<Transport, 'resolve'>
}

/** Members enter the list through the log, and keep their own entry true. */
export class Admission {
  readonly #options: AdmissionOptions
  #isReconciling = false
  #hasComparedFlags = false

  constructor(options: AdmissionOptions) {
    this.#options = options
    options.peers.answer({
      members: async (_from, { knownVersion = -1 }) => {
        const list = this.#list()
        return list.membersVersion > knownVersion
          ? list
          : { ...list, members: [], removed: [], placements: [] }
      },
    })
  }

  /** A node that restarts at other addresses, in another zone or with another program says so through the log. */
  start(): void {
    // At once, because carts are placed by zones, and each correction moves some of them.
    this.#options.members.changed.on(() => this.#reconcile())
    every(this.#options.clock, reconcileIntervalMs, () => this.#reconcile())
  }

  #reconcile(): void {
    const { selfId, log, members, logger } = this.#options
    const own = members.get(selfId)
    if (own === null) return
    this.#reportIgnoredFlags(own)
    const correction = this.#isReconciling ? null : this.#correctionOf(own)
    if (correction === null) return
    this.#isReconciling = true
    log
      .run(log.freshCommandId(), correction)
      .catch((error: unknown) => {
        const data = { reason: String(error) }
        logger.debug(data, 'the own member entry could not be updated yet')
      })
      .finally(() => {
        this.#isReconciling = false
      })
  }

  /** Logs, once per start, the flags that count only when a node joins, and that differ from its member record. */
  #reportIgnoredFlags(own: MemberRecord): void {
    if (this.#hasComparedFlags) return
    this.#hasComparedFlags = true
    const { settings, logger } = this.#options
    const change = `change it with PATCH /api/admin/cluster/members/${own.node}`
    const flags = [
      { flag: '--name', given: settings.node, inUse: own.node, remedy: 'a member cannot be renamed' },
      { flag: '--capacity', given: settings.capacity, inUse: own.capacity, remedy: change },
      { flag: '--not-eligible', given: !settings.eligible, inUse: !own.eligible, remedy: change },
    ]
    for (const data of flags)
      if (data.given !== data.inUse)
        logger.warn(data, 'a flag has no effect, because the cluster has its own value')
  }

  /** Null when the entry has this node's addresses, zone and program, and does not give its name away. */
  #correctionOf({ node, url, p2p, level, zone, replaceable }: MemberRecord): CommandBody | null {
    const self = describeSelf(this.#options)
    const isInPlace = url === self.url && p2p === self.p2p && replaceable !== true
    if (!isInPlace || level !== self.level) {
      const { id } = self
      return {
        kind: 'member.update',
        id,
        url: self.url,
        p2p: self.p2p,
        level: self.level,
        replaceable: false,
      }
    }
    return zone === self.zone || !this.#allKnowZones()
      ? null
      : { kind: 'member.declare', member: { ...self, node } }
  }

  #allKnowZones(): boolean {
    return lowestLevel(this.#options.members.list()) >= clusterCommands['member.declare'].level
  }

  #list(): MemberList {
    const { stores, members, log, logTime } = this.#options
    const { clusterId } = stores.log.identity()
    const currency = members.currency()
    if (clusterId === null || currency === null) throw notInCluster()
    const primary = log.primary()
    return {
      clusterId,
      currency: currency.code,
      currencyDigits: currency.digits,
      membersVersion: members.version(),
      members: [...members.list()],
      removed: members.removed().slice(-removedToldMax),
      term: primary?.term ?? 0,
      primary: primary?.id ?? null,
      catalogVersion: stores.shop.versions.current().version,
      accountsIndex: stores.local.endedSessions.watermark(),
      logTimeMs: logTime.nowMs(),
      placements: members.placements().map((list) => ({ ...list, members: [...list.members] })),
    }
  }

  /** A node with the secret asks to become a member. The log decides. A request that it would refuse is not written to it. */
  async admit(from: MemberId, member: MemberJoin, currency: string | null): Promise<MemberList> {
    const { members, log, random } = this.#options
    if (member.id !== from) throw new Fault('forbidden', 'a node can only ask for itself')
    // The first member begins the cluster. With another one before it nobody would.
    if (!members.selfIsMember()) throw notInCluster()
    const refusal = checkCurrencyFlag(currency, members.currency()?.code ?? null)
    if (refusal !== null) throw new Fault('conflict', refusal)
    if (!isSame(members.get(from), member)) {
      const bearer = members.byName(member.node)
      if (bearer !== null && bearer.id !== from) this.#mayReplace(bearer)
      const id = `join:${from}:${Buffer.from(random.bytes(8)).toString('hex')}` as CommandId
      await this.#checkAddress(member)
      const kind = this.#allKnowZones() ? 'member.declare' : 'member.join'
      await log.run(id, { kind, member }, { waitLocal: true })
      await this.#catchUp()
    }
    if (members.get(from) === null)
      throw new Fault('no-primary', 'the member list is not up to date yet', {}, { retryAfterSeconds: 1 })
    return this.#list()
  }

  /** A host name that only the new node itself knows would cut it off as soon as a connection is lost. */
  async #checkAddress({ p2p }: MemberJoin): Promise<void> {
    const { transport, settings } = this.#options
    if ((await transport.resolve(p2p)).length > 0) return
    throw new Fault(
      'conflict',
      `${settings.node} finds no host for ${p2p}, where this node says that others reach it; give it another --p2p-public`,
    )
  }

  /** Throws unless an operator has given the name away, and its bearer has not come back since. */
  #mayReplace(bearer: MemberRecord): void {
    const refusal = nameRefusal(bearer)
    if (refusal !== null) throw new Fault('conflict', refusal)
    if (this.#options.presence.alive(bearer.id))
      throw new Fault('conflict', `${bearer.node} was to be replaced, but is alive; stop it first`)
  }

  /** A member that does not follow the log asks the primary for the newer list. */
  async #catchUp(): Promise<void> {
    const { log, stores, selfId, members, peers } = this.#options
    const primary = log.primary()
    if (stores.shop.feed() === 'log' || primary === null || primary.id === selfId) return
    members.take(await peers.ask(primary.id, { kind: 'members' }, { timeoutMs: memberListTimeoutMs }))
  }
}

function notInCluster(): Fault {
  return new Fault('no-primary', 'this node is not in a cluster yet', {}, { retryAfterSeconds: 1 })
}

function isSame(known: MemberRecord | null, { node, url, p2p, level }: MemberJoin): boolean {
  return known?.node === node && known.url === url && known.p2p === p2p && known.level === level
}
