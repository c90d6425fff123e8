import { replace, variant } from '#test/fixtures/stores.ts'
import { hasImageReplica } from '#test/sim/faults/losses.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { formatImageUrl, type ImageName } from '#util/image.ts'
import type { Client } from './client.ts'

const pauseMinMs = 300
const pauseMaxMs = 3_000
const size = { width: 160, height: 160 }

/** Uploads an image every second or two during faults, and adds some of them to a product. */
export class ImageUploader {
  /** The images that were acknowledged by the required number of replicas. */
  readonly acknowledged = new Set<ImageName>()
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      const sizes = [{ ...size, bytes: this.#random.bytes(64) }]
      const { outcome } = await this.#client.callAnyNode((api) => api.images.add(sizes))
      if (outcome.kind === 'done' && outcome.value.acks >= outcome.value.wanted)
        await this.#use(outcome.value.name)
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
    }
  }

  async #use(name: ImageName): Promise<void> {
    // Operators may have destroyed both replicas during the upload, which exceeds the guarantee.
    if (!hasImageReplica(this.#cluster, name)) return
    this.acknowledged.add(name)
    this.#cluster.count('images acknowledged')
    if (!this.#random.chance(0.3)) return
    const images = [{ src: formatImageUrl({ name, ...size }), alt: '' }]
    const poster = replace('poster', { images, variants: [variant('POSTER', 100)] })
    await this.#client.callAnyNode((api) => api.catalog.change([poster], 'sim'))
  }
}
