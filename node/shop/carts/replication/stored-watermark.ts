import type { LogIndex, MemberId, UserId } from '../../../util/ids.ts'
import type { CartContext, WatermarkRow } from '../carts-table.ts'
import { inBackground, inPages } from '../scans.ts'
import type { CartStore } from '../store.ts'
import type { CartBacklog } from './backlog.ts'

/**
 * All that a node stores about replication: the sequence number through which its carts are on every member of their server
 * sets. After a restart or a change of the server sets, the backlog is rebuilt from it.
 */
export class StoredWatermark {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #backlog: CartBacklog
  #row: WatermarkRow | null = null
  #rebuilds = 0
  /** The placement for which the backlog was rebuilt; null during a rebuild. */
  placement: LogIndex | null = null

  constructor(context: CartContext, store: CartStore, backlog: CartBacklog) {
    this.#context = context
    this.#store = store
    this.#backlog = backlog
  }

  start(): void {
    const { homes, nodeConfig, stores } = this.#context
    const row = stores.local.carts.watermark()
    // A run that did not renew the row may have been release 0.7, which changes carts without numbering them.
    const isCurrent = row?.starts === stores.log.incarnation().starts - 1
    if (isCurrent && row.serverSetSize === nodeConfig.serverSetSize) this.save(row.placement, row.sequence)
    homes.setsChanged.on(() => inBackground(this.#context, this.#rebuild()))
    inBackground(this.#context, this.#rebuild())
  }

  /** Records that the carts through `sequence` are on every member of their server sets under `placement`. */
  save(placement: LogIndex, sequence: number): void {
    if (this.#row?.placement === placement && this.#row.sequence === sequence) return
    const { homes, nodeConfig, stores } = this.#context
    const { starts } = stores.log.incarnation()
    const row = { placement, sequence, starts, serverSetSize: nodeConfig.serverSetSize }
    this.#row = row
    // No need to wait: after a crash, an older watermark only causes more probes.
    void homes.commit.writeLater(() => stores.local.carts.setWatermark(row))
  }

  async #rebuild(): Promise<void> {
    const { clock, homes, members, stores } = this.#context
    const rebuild = (this.#rebuilds += 1)
    const version = members.version()
    const placement = members.placements()[0]?.since ?? 0
    this.placement = this.#backlog.rebuiltAtMs = null
    const after = this.#row?.placement === placement ? this.#row.sequence : -1
    for await (const users of inPages(clock, stores.local.carts.changedAfter(after))) {
      if (this.#rebuilds !== rebuild) return
      for (const user of users) this.#backlog.add(user, this.#findHolders(user))
    }
    if (this.#rebuilds !== rebuild) return
    this.placement = placement
    this.#backlog.rebuiltAtMs = clock.monotonicMs()
    homes.handOff.scanned(version)
  }

  #findHolders(user: UserId): MemberId[] {
    const { homes, members } = this.#context
    const row = this.#row
    const isBelow =
      row !== null &&
      members.placements().some(({ since }) => since === row.placement) &&
      (this.#store.get(user)?.sequence ?? Infinity) <= row.sequence
    const holders = this.#backlog.get(user)?.holders ?? (isBelow ? homes.serverSet(user) : [])
    // A member that has been outside the server set may have deleted its replica.
    return holders.filter((member) => homes.earlierSets(user).every((set) => set.includes(member)))
  }
}
