import { Fault } from '../../node/kit/faults.ts'
import type { Replica } from '../../node/api.ts'
import { addressOf } from '../../node/pictures/picture.ts'
import type { PictureSize } from '../../node/pictures/picture.ts'
import { uploadsMax } from '../kit/limits.ts'
import { makeSizes } from './making.ts'

/** A picture as products name it. `acks`: the disks that have it, of those that should. */
export type Uploaded = {
  readonly src: string
  readonly width: number
  readonly height: number
  readonly acks: number
  readonly wanted: number
}

/** Pictures on their way into the shop. */
export class Uploads {
  readonly #pictures: Replica['pictures']
  #count = 0
  /** One at a time is made, which leaves the other processors to shoppers. */
  #making: Promise<unknown> = Promise.resolve()

  constructor(pictures: Replica['pictures']) {
    this.#pictures = pictures
  }

  /** `read` is called when there is room for the bytes. Faults `invalid-request`, `too-large`, `overloaded`, `disk-full`. */
  async add(read: () => Promise<Uint8Array>): Promise<Uploaded> {
    if (this.#count >= uploadsMax)
      throw new Fault('overloaded', 'too many pictures arrive at once', {}, { retryAfterSeconds: 2 })
    this.#count += 1
    try {
      const bytes = await read()
      const sizes = await this.#make(bytes)
      const { name, acks, wanted } = await this.#pictures.add(sizes)
      const { width, height } = sizes.at(-1) as PictureSize
      return { src: addressOf({ name, width, height }), width, height, acks, wanted }
    } finally {
      this.#count -= 1
    }
  }

  async #make(bytes: Uint8Array): Promise<PictureSize[]> {
    const made = this.#making.then(async () => await makeSizes(bytes))
    this.#making = made.catch(() => undefined)
    return await made
  }
}
