/** Somebody who takes back-ups while everything goes wrong, and looks whether a shop could begin with each (P2, P4). */
import { checkBackup } from '../../../node/backup/file.ts'
import { restore } from '../../../node/backup/restore.ts'
import { CartDocument } from '../../../crdt/cart.ts'
import { isFault } from '../../../node/kit/faults.ts'
import { readerOf } from '../../../node/state/snapshots/format.ts'
import type { RestoringStores } from '../../../node/state/restoring.ts'
import { takeBackup } from '../../worlds/back-ups.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { Life } from '../machines/host.ts'
import type { SeededRandom } from '../machines/random.ts'
import { wallStartMs } from '../machines/scheduler.ts'
import type { PlacedOrder } from './order-book.ts'
import { wasPlaced } from './order-book.ts'
import type { SimShopper } from './shopper.ts'

/** Between two back-ups. Restoring one takes as long as a virtual second or two. */
const [pauseMinMs, pauseMaxMs] = [8_000, 20_000]

export class Archivist {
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

  async live(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
      const lives = this.#cluster.lives()
      if (lives.length === 0 || !goesOn()) continue
      const { host, life } = this.#random.pick(lives)
      const decided = this.#shoppers.flatMap(({ orders }) => orders.all.filter((order) => order.decided))
      const file = await this.#take(life)
      this.#cluster.count(file === null ? 'back-ups that failed' : 'back-ups taken')
      this.#cluster.note(`a back-up at ${host.name} ${file === null ? 'fails' : `has ${file.length} bytes`}`)
      if (file === null) continue
      this.files.push(file)
      this.#check(file, decided)
    }
  }

  /** Null when the node refuses it or dies. */
  #take(life: Life): Promise<Buffer | null> {
    return new Promise((resolve) => {
      life.onEnd(() => resolve(null))
      life.clock.run(() => {
        takeBackup(life).then(resolve, (error: unknown) => {
          if (!isFault(error) && life.alive) this.#cluster.violation(`P9: a back-up failed: ${String(error)}`)
          resolve(null)
        })
      })
    })
  }

  /** `decided`: orders that were decided before it began. */
  #check(file: Buffer, decided: readonly PlacedOrder[]): void {
    const identity = { memberId: 'restored' as never, privateKey: new Uint8Array([1]) }
    const keepPicture = (): void => undefined
    const ports = { random: this.#random, nowMs: wallStartMs, identity, erased: [], keepPicture }
    const stores = restore(
      checkBackup(() => readerOf([file])),
      null,
      ports,
    )
    for (const { id, record, request } of decided) {
      const kept = id === null ? null : stores.shop.orders.get(id)
      if (kept === null || record === null || wasPlaced(kept) !== wasPlaced(record))
        this.#cluster.violation(`P2: a back-up has ${request.key} as ${kept?.status ?? 'nothing'}`)
    }
    this.#checkCarts(stores)
    stores.close(true)
  }

  /** No cart is newer than the orders: else an entry would be in neither. */
  #checkCarts({ local, shop }: RestoringStores): void {
    for (const user of local.carts.users(null, 1_000)) {
      const content = local.carts.content(user)
      if (content === null) continue
      const document = CartDocument.load(content.state, { clientId: 1, edits: content.edits })
      const sold = document.ordered().flatMap(({ tags }) => tags)
      const lost = sold.find((tag) => shop.orders.soldTo(tag) === null)
      if (lost !== undefined)
        this.#cluster.violation(`P4: in a back-up ${lost} of ${user} is sold, and no order has it`)
    }
  }
}
