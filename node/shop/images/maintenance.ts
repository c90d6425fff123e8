import { dayMs } from '#util/durations.ts'
import type { ImageName } from '#util/image.ts'
import { repeatingTask, pause } from '#util/timing.ts'
import type { ImageService } from './images.ts'
import type { ImageContext, ImageInventory } from './inventory.ts'
import { findReferences } from './references.ts'

/**
 * How long an image is retained after nothing refers to it any more. An administrator may undo a change, or
 * may have uploaded the image without saving the product yet.
 */
export const unreferencedRetentionMs = 90 * dayMs
/** Pause after each image file that is checked for corruption, which limits reads to about 10 MB/s. */
const scrubPauseMs = 50

/**
 * Runs two daily jobs: a scrubber that detects corrupt image files, and garbage collection of unreferenced
 * images.
 */
export class ImageMaintenance {
  readonly #context: ImageContext
  readonly #inventory: ImageInventory
  readonly #images: ImageService

  constructor(context: ImageContext, inventory: ImageInventory, images: ImageService) {
    this.#context = context
    this.#inventory = inventory
    this.#images = images
  }

  start(): void {
    const { clock, logger } = this.#context
    const scrub = (): void => {
      this.#scrub()
        .catch((error: unknown) => logger.error({ error: String(error) }, 'failed to scrub images'))
        .finally(() => clock.timer(dayMs, scrub))
    }
    scrub()
    // No garbage collection on the first day: a node that has just started may have a stale catalog.
    repeatingTask(this.#context, dayMs, () => this.collectGarbage(), 'failed to delete unreferenced images')
  }

  async #scrub(): Promise<void> {
    await this.#inventory.load()
    for (const { name } of this.#inventory.all().take(this.#inventory.count)) {
      await this.#images.readLocal(name)
      await pause(this.#context.clock, scrubPauseMs)
    }
  }

  /** Returns all images that products and settings currently reference. */
  async listReferenced(): Promise<Set<ImageName>> {
    const names = new Set<ImageName>()
    for await (const { name } of findReferences(this.#context)) names.add(name)
    return names
  }

  /** Deletes images that have been unreferenced for longer than the retention period. */
  async collectGarbage(): Promise<void> {
    const { clusterTime, logger } = this.#context
    await this.#inventory.load()
    const referenced = await this.listReferenced()
    const nowMs = clusterTime.persistedMs()
    let deleted = 0
    for (const { name, neededAtMs } of this.#inventory.all()) {
      if (referenced.has(name)) await this.#inventory.markNeeded(name, nowMs)
      else if (neededAtMs < nowMs - unreferencedRetentionMs) {
        await this.#inventory.delete(name)
        deleted += 1
      }
    }
    if (deleted > 0) logger.info({ deleted }, 'deleted unreferenced images')
  }
}
