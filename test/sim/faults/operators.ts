import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { Incarnation as LogLife } from '#node/core/log/incarnations.ts'
import type { SerializedStores } from '#node/core/state/storage.ts'
import { watchRemoval } from '#test/sim/checkers/image-checks.ts'
import type { Host, SimIncarnation } from '#test/sim/machines/host.ts'
import { isSoukError } from '#util/errors.ts'
import type { MemberId, NodeName, UserId } from '#util/ids.ts'
import { breaksMajority, hasImageReplica, newestMembers, slowDownImages, findSoleReplicas } from './losses.ts'
import { kill } from './process-faults.ts'
import type { Action, Scene } from './scene.ts'

/** The most hosts in service at once, and in a whole run. */
const nodesMax = 7
const machinesMax = 9
/** With only two voters, almost any fault would cost the quorum. */
const eligibleMin = 3
const retryDelayMs = 500
/** How many times to check whether a stale copy of a disk can be restored. */
const rollbackAttemptsMax = 30
/** How long to wait for a replacement node to join before allowing it again. */
const allowAgainMs = 5_000
/** A fault-free period in which the handshakes that detect a rollback can complete. */
const rollbackQuietMs = 1_500

type DiskCopy = {
  readonly host: Host
  /** The member id on the copied disk. */
  readonly id: MemberId
  readonly images: SerializedStores
  readonly incarnation: LogLife
  readonly members: ReadonlySet<MemberId>
}

/**
 * Performs operator actions: primary transfers, drains, eligibility changes, joins, removals and disk
 * replacements. Checks first that the quorum and every cart survive, and retries until the outcome is known.
 */
export class Operators {
  readonly #scene: Scene
  /** The members that may have been left ineligible by a request whose outcome the operator doesn't know. */
  readonly #doubtful = new Set<NodeName>()
  /** The number of removals and disk replacements in progress. */
  pending = 0

  constructor(scene: Scene) {
    this.#scene = scene
    scene.cluster.onStaleDirectory = (host) => this.#wipeStale(host)
  }

  actions(): Action[] {
    return [
      { name: 'primary transfer', weight: 0.7, perform: () => this.#transferPrimary() },
      { name: 'drain', weight: 0.7, perform: () => this.#drain() },
      { name: 'change eligibility', weight: 0.7, perform: () => this.#changeEligibility() },
      { name: 'a machine joins', weight: 0.7, perform: () => this.#join() },
      { name: 'a member is removed', weight: 0.8, perform: () => this.#remove() },
      { name: 'a removal while a node is down', weight: 1.5, perform: () => this.#removeDuringOutage() },
      {
        name: 'a drain while a node is down',
        weight: 0.5,
        perform: () => this.#isAnyDown() && this.#drain(),
      },
      { name: 'a move with images', weight: 1, perform: () => this.#move() },
      { name: 'a disk is wiped', weight: 1.2, perform: () => this.#wipe() },
      { name: 'a disk is rolled back', weight: 1.2, perform: () => this.#copyDisk() },
    ]
  }

  /**
   * Cancels the removals that the status shows as unfinished. It leaves a member alone whose removal was
   * plainly refused, so that the checkers notice if that refusal has changed anything.
   */
  cancelUnfinishedRemovals(): void {
    const cluster = this.#scene.primary()?.incarnation?.api.cluster
    const unfinished = cluster?.health().troubles.filter(({ kind }) => kind === 'unfinished-removal') ?? []
    for (const node of this.#doubtful)
      if (unfinished.some(({ nodes }) => nodes.includes(node))) this.#patch(node, { eligible: true })
  }

  #transferPrimary(): boolean {
    const primary = this.#scene.primary()
    this.#scene.note(`transfers the primary role from ${primary?.name ?? 'nobody'}`)
    // The transfer may be refused. The checkers catch any other problem.
    primary?.incarnation?.api.cluster.handOver(null).catch(() => undefined)
    return primary !== null
  }

  #drain(): boolean {
    const host = this.#scene.pickHost()
    if (host === null) return false
    this.#scene.note(`drains ${host.name}`)
    this.#patch(host.name, { draining: true })
    this.#scene.later(3_000, 10_000, () => {
      this.#scene.note(`${host.name} is back in service`)
      this.#patch(host.name, { draining: false })
    })
    return true
  }

  #patch(node: NodeName, patch: { draining?: boolean; eligible?: boolean }): void {
    this.#scene
      .pickHost()
      ?.incarnation?.api.cluster.patchMember(node, patch)
      .catch(() => this.#scene.note(`the patch of ${node} was refused`))
  }

  #members(): readonly MemberRecord[] {
    return newestMembers(this.#scene.cluster)
  }

  /** Returns the version of `#members`. It decreases when the nodes with the newest list are down. */
  #membersVersion(): number {
    const running = this.#scene.cluster.incarnations()
    return Math.max(0, ...running.map(({ incarnation }) => incarnation.replica.parts.members.version()))
  }

  #hasEnoughEligibleWithout(host: Host): boolean {
    const eligible = this.#members().filter((member) => member.eligible)
    return eligible.length > eligibleMin || eligible.every(({ node }) => node !== host.name)
  }

  #changeEligibility(): boolean {
    const host = this.#scene.pickHost()
    const own = this.#members().find(({ node }) => node === host?.name)
    if (host === null || own === undefined || (own.eligible && !this.#hasEnoughEligibleWithout(host)))
      return false
    this.#scene.note(`makes ${host.name} ${own.eligible ? 'not ' : ''}eligible`)
    if (own.eligible) this.#doubtful.add(host.name)
    this.#patch(host.name, { eligible: !own.eligible })
    return true
  }

  #join(): boolean {
    const { cluster } = this.#scene
    if (cluster.inService.length >= nodesMax || cluster.hosts.length >= machinesMax) return false
    const host = cluster.addHost()
    this.#scene.note(`sets up ${host.name}`)
    host.start()
    return true
  }

  /**
   * Adds a machine with a slow disk and removes an old one, often while the images are still being copied.
   * Often repeats that.
   */
  #move(): boolean {
    const { cluster, random } = this.#scene
    const old = cluster.inService
    if (!this.#join()) return false
    slowDownImages(cluster.hosts.at(-1) as Host, random.between(200, 2_000))
    this.#scene.later(1_000, 5_000, () => {
      if (this.#remove(old) && random.chance(0.6)) this.#scene.later(2_000, 6_000, () => void this.#move())
    })
    return true
  }

  #users(): UserId[] {
    return this.#scene.shoppers.flatMap(({ users }) => users)
  }

  /**
   * Whether the host's current disk has joined. Until then, a removal by name would hit its old member, and a
   * second wipe could let the pending join overtake that of the next disk.
   */
  #isListed(host: Host): boolean {
    return this.#members().some(({ id }) => id === host.id)
  }

  #canLose(host: Host): boolean {
    const { cluster } = this.#scene
    if (host.isRemoved || !host.hasData || breaksMajority(cluster, host)) return false
    if (![...this.#scene.images].every((name) => hasImageReplica(cluster, name, host))) return false
    return findSoleReplicas(cluster, host, this.#users()).length === 0
  }

  #wipe(): boolean {
    const { cluster, random } = this.#scene
    const host = random
      .shuffle(cluster.inService)
      .find((other) => this.#isListed(other) && this.#canLose(other))
    if (host === undefined) return false
    this.#scene.note(`wipes the disk of ${host.name}`)
    this.#replaceDisk(host)
    this.#scene.restartLater(host)
    return true
  }

  #replaceDisk(host: Host): void {
    host.wipe(this.#scene.cluster.addressesExcept(host))
    this.pending += 1
    void this.#allowReplacement(host).finally(() => {
      this.pending -= 1
    })
  }

  /** Copies a data directory and later rolls the host back to the copy, which nodes must detect. */
  #copyDisk(): boolean {
    const { cluster, random } = this.#scene
    const host = random
      .shuffle(cluster.inService)
      .find((other) => this.#isListed(other) && this.#canLose(other))
    if (host === undefined || !host.hasData) return false
    this.#scene.note(`copies the disk of ${host.name}`)
    const members = new Set(host.stores.shop.members.all().map(({ id }) => id))
    const { log } = host.stores
    const incarnation = { ...log.incarnation() }
    // That is the durable age, but the copy also has the ages that still wait for their fsync.
    while (log.hasIncarnation({ id: incarnation.id, age: incarnation.age + 1 })) incarnation.age += 1
    const copy = {
      host,
      id: host.id,
      images: host.image(),
      incarnation,
      members,
    }
    this.#rollBack(copy, rollbackAttemptsMax)
    return true
  }

  #rollBack(copy: DiskCopy, attemptsLeft: number): void {
    const { host, images } = copy
    this.#scene.later(500, 1_500, () => {
      if (host.id !== copy.id || host.isRemoved || host.isRetired || attemptsLeft === 0) return
      if (!this.#willBeRefused(copy) || !this.#canLose(host)) return this.#rollBack(copy, attemptsLeft - 1)
      this.#scene.note(`rolls back the disk of ${host.name}`)
      this.#scene.quietUntilMs = this.#scene.cluster.nowMs + rollbackQuietMs
      host.kill()
      // The kill revealed an earlier rollback, and the host was wiped.
      if (host.id !== copy.id) return
      host.restore(images)
      host.start()
    })
  }

  /**
   * Whether the rollback is detectable: the network is healthy, and every other node has seen a later
   * incarnation.
   */
  #willBeRefused({ host, incarnation, members }: DiskCopy): boolean {
    const { cluster } = this.#scene
    const others = cluster.inService.filter((other) => other !== host)
    return (
      cluster.network.isHealthy &&
      // The restored node trusts only members in its own list.
      others.some(({ id }) => members.has(id)) &&
      others.every((other) => {
        const known = other.hasData ? other.stores.log.peerIncarnation(host.id) : null
        const isNewer =
          known !== null &&
          (known.starts === incarnation.starts
            ? known.age > incarnation.age
            : known.starts > incarnation.starts)
        const staysUp = other.isUp && !other.running.disk.hasLostFiles
        return isNewer && staysUp && !other.isPaused && !other.isRolledBack
      })
    )
  }

  /** Wipes and restarts a node that found its data directory stale, as its error message instructs. */
  #wipeStale(host: Host): void {
    const { cluster } = this.#scene
    this.#scene.note(`wipes the stale ${host.name}`)
    this.#replaceDisk(host)
    cluster.scheduler.after(retryDelayMs, () => void host.start())
  }

  /**
   * Marks the host's old member as replaceable, repeatedly, until the wiped host has joined under the same
   * name.
   */
  async #allowReplacement(host: Host): Promise<void> {
    const { cluster } = this.#scene
    // If the host is being removed, it has joined in the meantime.
    while (!this.#isListed(host) && !host.isRemoved) {
      const coordinator = this.#scene.pickHost()
      const isAllowed =
        coordinator === null || coordinator === host ? false : await this.#allow(coordinator, host)
      // A delayed request from the old member can still revoke the permission.
      await cluster.sleep(isAllowed ? allowAgainMs : retryDelayMs)
    }
  }

  #allow({ incarnation }: Host, host: Host): Promise<boolean> {
    return new Promise((resolve) => {
      incarnation?.onEnd(() => resolve(false))
      incarnation?.clock.run(() => {
        incarnation.api.cluster.patchMember(host.name, { replaceable: true }, false, true).then(
          () => resolve(true),
          () => resolve(false),
        )
      })
    })
  }

  #remove(among: readonly Host[] = this.#scene.cluster.inService): boolean {
    const { cluster, random } = this.#scene
    const staying = cluster.inService.filter(({ isRemoved }) => !isRemoved)
    if (staying.length <= 3) return false
    const host = random
      .shuffle(staying.filter((other) => among.includes(other)))
      // A rolled-back host is about to be wiped, and a removal by name would then hit its new member.
      .filter(({ isRolledBack }) => !isRolledBack)
      .find((other) => this.#isListed(other) && this.#hasEnoughEligibleWithout(other) && this.#canLose(other))
    return host !== undefined && this.#startRemoval(host)
  }

  #isAnyDown(): boolean {
    return this.#scene.cluster.inService.some(({ isUp }) => !isUp)
  }

  /**
   * Kills a node, and tries to remove another, even one of only three, before or after the death is noticed.
   * The cluster has to refuse that removal, or to complete it.
   */
  #removeDuringOutage(): boolean {
    const { cluster, random } = this.#scene
    const [host, dying] = random.shuffle(cluster.inService.filter(({ isUp }) => isUp))
    if (host === undefined || dying === undefined || this.pending > 0) return false
    if (this.#members().filter(({ eligible }) => eligible).length < eligibleMin) return false
    const isRemovable = (): boolean => !host.isRolledBack && this.#isListed(host) && this.#canLose(host)
    if (!isRemovable()) return false
    kill(this.#scene, dying, random.chance(0.5))
    // The kill may have revealed a rollback, and then the node was wiped.
    return !isRemovable() || this.#startRemoval(host)
  }

  #startRemoval(host: Host): true {
    this.#scene.note(`removes ${host.name}`)
    host.isRemoved = true
    this.pending += 1
    void this.#decommission(host).finally(() => {
      this.pending -= 1
    })
    return true
  }

  async #decommission(host: Host): Promise<void> {
    const { cluster, random } = this.#scene
    if (!(await this.#removeWithRetry(host))) {
      this.#scene.note(`the removal of ${host.name} is refused`)
      host.isRemoved = false
      return
    }
    this.#scene.note(`${host.name} is removed`)
    await cluster.sleep(random.between(0, 6_000))
    // Waits until the host has handed off its carts. While partitioned it may have acknowledged changes
    // together with another removed member, and guarantee P5 covers those.
    while (findSoleReplicas(cluster, host, this.#users()).length > 0) await cluster.sleep(retryDelayMs)
    this.#scene.note(`shuts ${host.name} down permanently`)
    host.kill()
    host.isRetired = true
    if (random.chance(0.6)) this.#setUpAgain(host)
  }

  /** Retries the removal until it succeeds. Returns false if the cluster refuses it. */
  async #removeWithRetry(host: Host): Promise<boolean> {
    const { cluster } = this.#scene
    const listedInVersion = this.#membersVersion()
    for (;;) {
      const incarnation = this.#scene.pickHost()?.incarnation ?? null
      const result =
        incarnation === null ? 'again' : await this.#requestRemoval(incarnation, host, listedInVersion)
      if (result !== 'again') return result === 'done'
      this.#doubtful.add(host.name)
      await cluster.sleep(retryDelayMs)
    }
  }

  #requestRemoval(
    incarnation: SimIncarnation,
    host: Host,
    listedInVersion: number,
  ): Promise<'done' | 'refused' | 'again'> {
    return new Promise((resolve) => {
      incarnation.onEnd(() => resolve('again'))
      incarnation.clock.run(() => {
        const checkRemoval = watchRemoval(this.#scene.cluster, incarnation, host, this.#scene.images)
        incarnation.api.cluster.removeMember(host.name).then(
          () => {
            checkRemoval()
            resolve('done')
          },
          (error: unknown) => {
            if (!isSoukError(error) || 'awaitedBy' in error.data) return resolve('again')
            // Either an earlier attempt succeeded, or a lagging node does not know the member yet.
            const isGone = !this.#isListed(host) && this.#membersVersion() > listedInVersion
            if (error.code === 'not-found') return resolve(isGone ? 'done' : 'again')
            const isRefused = error.code === 'conflict' || error.code === 'needs-confirmation'
            // An earlier attempt may have recorded the removal, which then goes on by itself.
            const isRecorded = this.#members().some(
              ({ id, removal }) => id === host.id && removal !== undefined,
            )
            resolve(isRefused && !isRecorded ? 'refused' : 'again')
          },
        )
      })
    })
  }

  #setUpAgain(host: Host): void {
    const { cluster } = this.#scene
    this.#scene.later(500, 8_000, () => {
      if (cluster.inService.length >= nodesMax) return
      this.#scene.note(`sets ${host.name} up again, empty`)
      host.wipe(cluster.addressesExcept(host))
      host.isRetired = false
      host.start()
    })
  }
}
