/** Daily care of the image files: the scrubber finds damaged ones, and garbage collection deletes those that are long unused. */
import { dayMs } from '../kit/ids.ts'
import { everyTurn, pause } from '../kit/waits.ts'
import type { PictureContext } from './context.ts'
import type { ImageInventory } from './inventory.ts'
import type { PictureName } from './picture.ts'
import type { Pictures } from './pictures.ts'
import { findReferences } from './references.ts'

/** How long an unreferenced image stays. An administrator may undo a change, or has yet to save the product. */
export const keptForMs = 90 * dayMs
/** The scrubber's pause after each file. It reads some 10 MB a second. */
const scrubPauseMs = 50

export class PictureKeeping {
  readonly #context: PictureContext
  readonly #inventory: ImageInventory
  readonly #pictures: Pick<Pictures, 'readOwn'>

  constructor(context: PictureContext, inventory: ImageInventory, pictures: Pick<Pictures, 'readOwn'>) {
    this.#context = context
    this.#inventory = inventory
    this.#pictures = pictures
  }

  start(): void {
    const { clock, logger } = this.#context
    const scrub = (): void => {
      this.#scrub()
        .catch((error: unknown) => logger.error({ error: String(error) }, 'images could not be scrubbed'))
        .finally(() => clock.timer(dayMs, scrub))
    }
    scrub()
    // A node that has just started may have an old catalog, so it deletes nothing on its first day.
    everyTurn(this.#context, dayMs, () => this.tidy(), 'old pictures could not be deleted')
  }

  async #scrub(): Promise<void> {
    await this.#inventory.load()
    for (const { name } of this.#inventory.all().take(this.#inventory.count)) {
      await this.#pictures.readOwn(name)
      await pause(this.#context.clock, scrubPauseMs)
    }
  }

  /** All pictures that products and settings name now, read in steps. */
  async named(): Promise<Set<PictureName>> {
    const names = new Set<PictureName>()
    for await (const { name } of findReferences(this.#context)) names.add(name)
    return names
  }

  /** Deletes what no product has named for long. */
  async tidy(): Promise<void> {
    const { logTime, logger } = this.#context
    await this.#inventory.load()
    const named = await this.named()
    const nowMs = logTime.keptMs()
    let deleted = 0
    for (const { name, neededAtMs } of this.#inventory.all()) {
      if (named.has(name)) await this.#inventory.markNeeded(name, nowMs)
      else if (neededAtMs < nowMs - keptForMs) {
        await this.#inventory.delete(name)
        deleted += 1
      }
    }
    if (deleted > 0) logger.info({ deleted }, 'deleted pictures that no product has named for long')
  }
}
