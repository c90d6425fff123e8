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
export function createImageMaintenance(
  context: ImageContext,
  inventory: ImageInventory,
  images: ImageService,
) {
  const { clock, clusterTime, logger } = context
  async function verifyFiles(): Promise<void> {
    await inventory.load()
    for (const { name } of inventory.all().take(inventory.count)) {
      await images.readLocal(name)
      await pause(clock, scrubPauseMs)
    }
  }

  /** Returns all images that products and settings currently reference. */
  async function listReferenced(): Promise<Set<ImageName>> {
    const names = new Set<ImageName>()
    for await (const { name } of findReferences(context)) names.add(name)
    return names
  }

  /** Deletes images that have been unreferenced for longer than the retention period. */
  async function collectGarbage(): Promise<void> {
    await inventory.load()
    const referenced = await listReferenced()
    const nowMs = clusterTime.persistedMs()
    let deleted = 0
    for (const { name, neededAtMs } of inventory.all()) {
      if (referenced.has(name)) await inventory.markNeeded(name, nowMs)
      else if (neededAtMs < nowMs - unreferencedRetentionMs) {
        await inventory.delete(name)
        deleted += 1
      }
    }
    if (deleted > 0) logger.info({ deleted }, 'deleted unreferenced images')
  }

  return {
    listReferenced,
    collectGarbage,

    start(): void {
      const scrub = (): void => {
        verifyFiles()
          .catch((error: unknown) => logger.error({ error: String(error) }, 'failed to scrub images'))
          .finally(() => clock.timer(dayMs, scrub))
      }
      scrub()
      // No garbage collection on the first day: a node that has just started may have a stale catalog.
      repeatingTask(context, dayMs, () => collectGarbage(), 'failed to delete unreferenced images')
    },
  }
}

/** The service that `createImageMaintenance` returns. */
export type ImageMaintenance = ReturnType<typeof createImageMaintenance>
