/**
 * Operators act on a running cluster: hand-over, drain, eligibility, new machines, removals, disks replaced. They look
 * before they act (a majority stays, no cart is lost), and ask again until they know what became of it.
 */
import { isFault } from '../../../node/kit/faults.ts'
import type { MemberRecord } from '../../../node/cluster/member.ts'
import type { Life as LogLife } from '../../../node/log/lives.ts'
import type { MemberId, NodeName, UserId } from '../../../node/kit/ids.ts'
import type { StoreImages } from '../../../node/state/databases.ts'
import type { Host, Life } from '../machines/host.ts'
import { watchRemoval } from '../checkers/image-checks.ts'
import { breaksMajority, isImageKept, newestMembers, slowDownImages, soleCopies } from './losses.ts'
import type { Action, Scene } from './scene.ts'

/** Machines in service at once (the issue: 3 to 7), and over a whole world. */
const nodesMax = 7
const machinesMax = 9
/** Two voters would wait for each other in most of a world's trouble. */
const eligibleMin = 3
const askAgainMs = 500
/** How often the operator looks whether a copy can be put back, and for how long that takes at most. */
const copyLooks = 30
/** An operator looks whether the node was let in, and else does it again. */
const allowAgainMs = 5_000
/** Hellos go through in this time, or the copy is refused. */
const copyQuietMs = 1_500

type Copy = {
  readonly host: Host
  /** Of the disk that was copied. */
  readonly id: MemberId
  readonly images: StoreImages
  readonly life: LogLife
  readonly members: ReadonlySet<MemberId>
}

export class Operators {
  readonly #scene: Scene
  /** Removals of which it is not known yet whether they happened, or whose machine still runs; disks replaced without leave. */
  pending = 0

  constructor(scene: Scene) {
    this.#scene = scene
    scene.cluster.onGivenUp = (host) => this.#empty(host)
  }

  actions(): Action[] {
    return [
      { name: 'hand over', weight: 0.7, perform: () => this.#handOver() },
      { name: 'drain', weight: 0.7, perform: () => this.#drain() },
      { name: 'change eligibility', weight: 0.7, perform: () => this.#changeEligibility() },
      { name: 'a machine joins', weight: 0.7, perform: () => this.#join() },
      { name: 'a member is removed', weight: 0.8, perform: () => this.#remove() },
      { name: 'a move with images', weight: 1, perform: () => this.#move() },
      { name: 'a disk is wiped', weight: 1.2, perform: () => this.#wipe() },
      { name: 'a restored copy', weight: 1.2, perform: () => this.#copy() },
    ]
  }

  #handOver(): boolean {
    const primary = this.#scene.primary()
    this.#scene.note(`hands over the lease of ${primary?.name ?? 'nobody'}`)
    // Refusals are an operator's business, and whatever else is wrong shows in what follows.
    primary?.life?.api.cluster.handOver(null).catch(() => undefined)
    return primary !== null
  }

  #drain(): boolean {
    const host = this.#scene.anybody()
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
      .anybody()
      ?.life?.api.cluster.patchMember(node, patch)
      .catch(() => this.#scene.note(`the patch of ${node} was refused`))
  }

  #members(): readonly MemberRecord[] {
    return newestMembers(this.#scene.cluster)
  }

  #maySpare(host: Host): boolean {
    const eligible = this.#members().filter((member) => member.eligible)
    return eligible.length > eligibleMin || eligible.every(({ node }) => node !== host.name)
  }

  #changeEligibility(): boolean {
    const host = this.#scene.anybody()
    const own = this.#members().find(({ node }) => node === host?.name)
    if (host === null || own === undefined || (own.eligible && !this.#maySpare(host))) return false
    this.#scene.note(`makes ${host.name} ${own.eligible ? 'not ' : ''}eligible`)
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

  /** Adds a machine with a slow disk and removes an old one, often while the images are still being copied. Often repeats that. */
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

  // ---------------------------------------------------------------- losses

  #users(): UserId[] {
    return this.#scene.shoppers.flatMap(({ users }) => users)
  }

  /**
   * A machine whose new disk was not let in yet: removed by name, it would go by its old entry and come in after it; and
   * wiped again, the join that is under way for this disk might come in after that of the next, in whose place it would be.
   */
  #isListed(host: Host): boolean {
    return this.#members().some(({ id }) => id === host.id)
  }

  #canLose(host: Host): boolean {
    const { cluster } = this.#scene
    if (host.isRemoved || !host.hasData || breaksMajority(cluster, host)) return false
    if (![...this.#scene.images].every((name) => isImageKept(cluster, name, host))) return false
    return soleCopies(cluster, host, this.#users()).length === 0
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
    host.wipe(this.#scene.cluster.addressesBut(host))
    this.pending += 1
    void this.#allowSuccessor(host).finally(() => {
      this.pending -= 1
    })
  }

  /** A back-up of a directory is made, and put back later, which nobody should do. */
  #copy(): boolean {
    const { cluster, random } = this.#scene
    const host = random
      .shuffle(cluster.inService)
      .find((other) => this.#isListed(other) && this.#canLose(other))
    if (host === undefined || !host.hasData) return false
    this.#scene.note(`copies the disk of ${host.name}`)
    const members = new Set(host.stores.shop.members.all().map(({ id }) => id))
    const copy = { host, id: host.id, images: host.image(), life: host.stores.log.life(), members }
    this.#putBack(copy, copyLooks)
    return true
  }

  #putBack(copy: Copy, looks: number): void {
    const { host, images } = copy
    this.#scene.later(500, 1_500, () => {
      if (host.id !== copy.id || host.isRemoved || host.isRetired || looks === 0) return
      if (!this.#willBeRefused(copy) || !this.#canLose(host)) return this.#putBack(copy, looks - 1)
      this.#scene.note(`puts the copy back at ${host.name}`)
      this.#scene.quietUntilMs = this.#scene.cluster.nowMs + copyQuietMs
      host.kill()
      // It had just given up an earlier copy, and was emptied.
      if (host.id !== copy.id) return
      host.restore(images)
      host.start()
    })
  }

  /**
   * All others remember something newer, and it is calm. A copy that meets nobody who knows better is one that nobody can
   * find out.
   */
  #willBeRefused({ host, life, members }: Copy): boolean {
    const { cluster } = this.#scene
    const others = cluster.inService.filter((other) => other !== host)
    return (
      cluster.network.isCalm &&
      // The copy believes only members that it knows.
      others.some(({ id }) => members.has(id)) &&
      others.every((other) => {
        const known = other.hasData ? other.stores.log.knownLife(host.id) : null
        const isNewer =
          known !== null && (known.starts === life.starts ? known.age > life.age : known.starts > life.starts)
        return isNewer && other.isUp && !other.isPaused && !other.isOldCopy
      })
    )
  }

  /** The operator does as the message of a node says that gave its directory up. */
  #empty(host: Host): void {
    const { cluster } = this.#scene
    this.#scene.note(`empties ${host.name}`)
    this.#replaceDisk(host)
    cluster.scheduler.after(askAgainMs, () => void host.start())
  }

  /** Before or after the emptied machine knocks: until it is let in under its old name. */
  async #allowSuccessor(host: Host): Promise<void> {
    const { cluster } = this.#scene
    // A machine that is being removed was let in meanwhile.
    while (!this.#isListed(host) && !host.isRemoved) {
      const asked = this.#scene.anybody()
      const isAllowed = asked === null || asked === host ? false : await this.#allow(asked, host)
      // An earlier request of the lost node may still take the permission back.
      await cluster.sleep(isAllowed ? allowAgainMs : askAgainMs)
    }
  }

  #allow({ life }: Host, host: Host): Promise<boolean> {
    return new Promise((resolve) => {
      life?.onEnd(() => resolve(false))
      life?.clock.run(() => {
        life.api.cluster.patchMember(host.name, { replaceable: true }, false, true).then(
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
      .find((other) => this.#isListed(other) && this.#maySpare(other) && this.#canLose(other))
    if (host === undefined) return false
    this.#scene.note(`removes ${host.name}`)
    host.isRemoved = true
    this.pending += 1
    void this.#carryOut(host).finally(() => {
      this.pending -= 1
    })
    return true
  }

  async #carryOut(host: Host): Promise<void> {
    const { cluster, random } = this.#scene
    if (!(await this.#askUntilRemoved(host))) {
      host.isRemoved = false
      return
    }
    this.#scene.note(`${host.name} is removed`)
    await cluster.sleep(random.between(0, 6_000))
    // However long it takes until it is in touch with the set and has handed over what it holds: it may have been cut off
    // when it was removed, and have taken changes together with another one that was, which are promised (P5).
    while (soleCopies(cluster, host, this.#users()).length > 0) await cluster.sleep(askAgainMs)
    this.#scene.note(`shuts ${host.name} down for good`)
    host.kill()
    host.isRetired = true
    if (random.chance(0.6)) this.#setUpAgain(host)
  }

  /** False when the cluster would not do it. */
  async #askUntilRemoved(host: Host): Promise<boolean> {
    const { cluster } = this.#scene
    for (;;) {
      const life = this.#scene.anybody()?.life ?? null
      const answer = life === null ? 'again' : await this.#ask(life, host)
      if (answer !== 'again') return answer === 'done'
      await cluster.sleep(askAgainMs)
    }
  }

  #ask(life: Life, host: Host): Promise<'done' | 'refused' | 'again'> {
    return new Promise((resolve) => {
      life.onEnd(() => resolve('again'))
      life.clock.run(() => {
        const checkRemoval = watchRemoval(this.#scene.cluster, life, host, this.#scene.images)
        life.api.cluster.removeMember(host.name).then(
          () => {
            checkRemoval()
            resolve('done')
          },
          (error: unknown) => {
            if (!isFault(error) || 'awaitedBy' in error.data) return resolve('again')
            // An earlier attempt may have done it; a node that is behind may not know the member yet.
            const isListed = this.#members().some(({ id }) => id === host.id)
            if (error.code === 'not-found') return resolve(isListed ? 'again' : 'done')
            const isRefused = error.code === 'conflict' || error.code === 'needs-confirmation'
            resolve(isRefused ? 'refused' : 'again')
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
      host.wipe(cluster.addressesBut(host))
      host.isRetired = false
      host.start()
    })
  }
}
