import { CartDocument } from '#crdt/cart.ts'
import { createChunkReader } from '#node/core/state/snapshots/format.ts'
import type { ShopStores } from '#node/modules.ts'
import { verifyBackup } from '#node/ops/backup/file.ts'
import { restore } from '#node/restore/restore.ts'
import { application } from '#server/modules.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { isSoukError } from '#util/errors.ts'
import { wasPlaced, type PlacedOrder } from './order-book.ts'
import type { SimShopper } from './shopper.ts'

/** The pause between backups. A restore costs as much real time as one or two virtual seconds. */
const pauseMinMs = 8_000
const pauseMaxMs = 20_000

/** Takes backups during faults, restores each one, and checks its orders and carts (P2, P4). */
export class BackupClient {
  readonly #cluster: Cluster
  readonly #random: SeededRandom
  readonly #shoppers: readonly SimShopper[]
  /** The backups that were taken, oldest first. */
  readonly files: Buffer[] = []

  constructor(cluster: Cluster, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.#cluster = cluster
    this.#random = random
    this.#shoppers = shoppers
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
      const incarnations = this.#cluster.incarnations()
      if (incarnations.length === 0 || !shouldContinue()) continue
      const { host, incarnation } = this.#random.pick(incarnations)
      const decided = this.#shoppers.flatMap(({ orders }) => orders.all.filter((order) => order.decided))
      const file = await this.#take(incarnation)
      this.#cluster.count(file === null ? 'backups that failed' : 'backups taken')
      this.#cluster.note(`a backup at ${host.name} ${file === null ? 'fails' : `has ${file.length} bytes`}`)
      if (file === null) continue
      this.files.push(file)
      this.#check(file, decided)
    }
  }

  /** Resolves to the backup, or to null if the node refuses or crashes. */
  #take(incarnation: SimIncarnation): Promise<Buffer | null> {
    return new Promise((resolve) => {
      incarnation.onEnd(() => resolve(null))
      incarnation.clock.run(() => {
        takeBackup(incarnation).then(resolve, (error: unknown) => {
          if (!isSoukError(error) && incarnation.alive)
            this.#cluster.violation(`P9: a backup failed: ${String(error)}`)
          resolve(null)
        })
      })
    })
  }

  /**
   * Restores `file` and checks that it contains `decided`, the orders that were decided before the backup
   * began.
   */
  #check(file: Buffer, decided: readonly PlacedOrder[]): void {
    const identity = { memberId: 'restored' as never, privateKey: new Uint8Array([1]) }
    const storeImage = (): void => undefined
    const ports = {
      application,
      random: this.#random,
      nowMs: wallStartMs,
      identity,
      erased: [],
      storeImage,
      isCopy: true,
    }
    const stores = restore(
      verifyBackup(() => createChunkReader([file])),
      null,
      ports,
    )
    for (const { id, record, request } of decided) {
      const stored = id === null ? null : stores.shop.orders.get(id)
      if (stored === null || record === null || wasPlaced(stored) !== wasPlaced(record))
        this.#cluster.violation(`P2: a backup has ${request.key} as ${stored?.status ?? 'nothing'}`)
    }
    this.#checkCarts(stores)
    stores.close(true)
  }

  /** Checks that no cart is newer than the orders. Otherwise a sold cart entry would be in neither. */
  #checkCarts({ local, shop }: ShopStores): void {
    for (const user of local.carts.users(null, 1_000)) {
      const content = local.carts.content(user)
      if (content === null) continue
      const document = CartDocument.load(content.state, { clientId: 1, edits: content.edits })
      const sold = document.ordered().flatMap(({ tags }) => tags)
      const lost = sold.find((tag) => shop.orders.soldTo(tag) === null)
      if (lost !== undefined)
        this.#cluster.violation(`P4: in a backup ${lost} of ${user} is sold, and no order has it`)
    }
  }
}
