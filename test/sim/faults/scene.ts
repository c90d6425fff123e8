import type { SimShopper } from '#test/sim/clients/shopper.ts'
import type { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { ImageName } from '#util/image.ts'

/** A fault or operator action. `perform` returns false if it is not possible right now. */
export type Action = { readonly name: string; readonly weight: number; readonly perform: () => boolean }

/**
 * The context of fault injection: the cluster, a random stream, and helpers that pick targets and schedule
 * repairs.
 */
export class Scene {
  readonly cluster: Cluster
  readonly random: SeededRandom
  readonly shoppers: readonly SimShopper[]
  /** The images whose upload was acknowledged. */
  images: ReadonlySet<ImageName> = new Set()
  /** What `--backup-to` names, if the hosts have it. */
  bucket: SimBucket | null = null
  /** Set when healing begins. Cancels everything scheduled with `later`. */
  isOver = false
  /** Called when healing begins. */
  readonly repairs: (() => void)[] = []
  /** No new fault is injected before this time. */
  quietUntilMs = 0

  constructor(cluster: Cluster, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.cluster = cluster
    this.random = random
    this.shoppers = shoppers
  }

  note(text: string): void {
    this.cluster.note(`NEMESIS ${text}`)
  }

  /** Runs `work` after a random delay, unless healing has begun by then. */
  later(minMs: number, maxMs: number, work: () => void): void {
    this.cluster.scheduler.after(this.random.between(minMs, maxMs), () => {
      if (!this.isOver) work()
    })
  }

  /**
   * Runs `work` after a delay from one of several ranges, because short and long outages find different bugs.
   */
  laterInAnyRange(times: readonly (readonly [number, number])[], work: () => void): void {
    const [minMs, maxMs] = this.random.pick(times)
    this.later(minMs, maxMs, work)
  }

  pickHost(): Host | null {
    const up = this.cluster.inService.filter((host) => host.isUp)
    return up.length === 0 ? null : this.random.pick(up)
  }

  primary(): Host | null {
    return (
      this.cluster.hosts.find((host) => host.incarnation?.replica.parts.raftDriver.isPrimary() === true) ??
      null
    )
  }

  home(): Host | null {
    const users = this.shoppers.flatMap(({ user }) => (user === null ? [] : [user]))
    if (users.length === 0) return null
    const user = this.random.pick(users)
    return (
      this.cluster.hosts.find((host) => host.incarnation?.replica.parts.homes.isHome(user) === true) ?? null
    )
  }

  /** Picks a running host, biased toward the primary and home servers. */
  pickTarget(): Host | null {
    return this.random.pick([this.pickHost(), this.primary(), this.home()])
  }

  restartLater(host: Host): void {
    const times = [
      [50, 500],
      [500, 4_000],
      [4_000, 15_000],
    ] as const
    this.laterInAnyRange(times, () => {
      if (host.isRetired) return
      this.note(`starts ${host.name}`)
      host.start()
    })
  }
}
