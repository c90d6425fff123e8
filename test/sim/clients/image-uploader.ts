/** A merchant who uploads images while everything goes wrong, and puts some of them into products. */
import { addressOf } from '../../../node/pictures/picture.ts'
import type { PictureName } from '../../../node/pictures/picture.ts'
import { replace, variant } from '../../worlds/store-world.ts'
import { isImageKept } from '../faults/losses.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SeededRandom } from '../machines/random.ts'
import type { Client } from './client.ts'

const [pauseMinMs, pauseMaxMs] = [300, 3_000]
const size = { width: 160, height: 160 }

/** Uploads an image every second or two. */
export class ImageUploader {
  /** The images that were acknowledged on as many disks as wanted. */
  readonly acknowledged = new Set<PictureName>()
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async live(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      const sizes = [{ ...size, bytes: this.#random.bytes(64) }]
      const { outcome } = await this.#client.anywhere((api) => api.pictures.add(sizes))
      if (outcome.kind === 'done' && outcome.value.acks >= outcome.value.wanted)
        await this.#use(outcome.value.name)
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
    }
  }

  async #use(name: PictureName): Promise<void> {
    // Operators may have given up both disks during the upload, which is more than two replicas survive.
    if (!isImageKept(this.#cluster, name)) return
    this.acknowledged.add(name)
    this.#cluster.count('images acknowledged')
    if (!this.#random.chance(0.3)) return
    const images = [{ src: addressOf({ name, ...size }), alt: '' }]
    const poster = replace('poster', { images, variants: [variant('POSTER', 100)] })
    await this.#client.anywhere((api) => api.catalog.change([poster], 'sim'))
  }
}
