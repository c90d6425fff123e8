/** The pictures of the shop: on the disks of all members, and fetched from one of them when this one lacks it. */
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import { noPrimary } from '../kit/waits.ts'
import type { PeerResponseOf } from '../network/messages.ts'
import type { PictureContext } from './context.ts'
import { isWhole, pack, readSize } from './file.ts'
import type { ImageInventory } from './inventory.ts'
import { pictureSizeBytesMax } from './picture.ts'
import type { PictureName, PictureSize } from './picture.ts'

/** For 4 MB over a slow line between data centres. */
const sendTimeoutMs = 10_000
/** Somebody waits for the picture, or for the answer to an upload. */
const patienceMs = 15_000
/** Also with `--cart-acks 1`, because a member hands over its carts after its removal, but not its images. */
const disksMin = 2
/** Pictures that are fetched at once for visitors, at some 10 MB of memory each. A visitor may ask for names that nobody has. */
const fetchesMax = 16

/** On how many disks a new picture is, and on how many it should be (--cart-acks). */
export type PictureKept = { readonly name: PictureName; readonly acks: number; readonly wanted: number }

/** The outcome of a fetch. `isAbsent`: every live member responded that it has no intact copy. */
export type FetchResult = { readonly file: Uint8Array | null; readonly isAbsent: boolean }

export class Pictures {
  readonly #context: PictureContext
  readonly #inventory: ImageInventory
  /** Everybody who needs the same picture waits for one answer. */
  readonly #fetches = new Map<PictureName, Promise<FetchResult>>()
  readonly #fetchesForVisitors = new Set<PictureName>()

  constructor(context: PictureContext, inventory: ImageInventory) {
    this.#context = context
    this.#inventory = inventory
    context.peers.answer({
      'picture-keep': async (_from, { picture, file }) => {
        await this.#keep(picture, Buffer.from(file, 'base64'), context.logTime.nowMs())
        return {}
      },
      'picture-get': async (_from, { picture }) => {
        const file = await this.readOwn(picture)
        return { file: file === null ? null : Buffer.from(file).toString('base64') }
      },
    })
  }

  /**
   * Keeps a picture, the smallest size first. Resolves when it is on as many disks as a change of a cart and on at least two, or when
   * no other member can take it. Faults `too-large`, `disk-full`, and `no-primary` at a node that was removed or may have been.
   */
  async add(sizes: readonly PictureSize[]): Promise<PictureKept> {
    const { logTime, members, selfId } = this.#context
    if (members.isRemoved(selfId)) throw noPrimary('this node was removed from the cluster')
    const { name, file } = pack(sizes)
    if (file.byteLength > pictureSizeBytesMax)
      throw new Fault('too-large', `all sizes of a picture may have ${pictureSizeBytesMax} bytes together`)
    await this.#inventory.write(name, file, logTime.nowMs())
    return { name, ...(await this.#copy(name, file)) }
  }

  async #copy(name: PictureName, file: Uint8Array): Promise<Omit<PictureKept, 'name'>> {
    const { clock, logger, members, peers, presence, selfId, settings } = this.#context
    const wanted = settings.cartAcks
    const request = {
      kind: 'picture-keep',
      picture: name,
      file: Buffer.from(file).toString('base64'),
    } as const
    const endMs = clock.monotonicMs() + patienceMs
    const others = this.#others()
    const failed: MemberId[] = []
    let acks = 1
    // One after the other, so that no more members get the bytes now than have to.
    while (acks < Math.max(disksMin, wanted) && others.length > 0 && clock.monotonicMs() < endMs) {
      const member = others.shift() as MemberId
      try {
        await peers.ask(member, request, { timeoutMs: sendTimeoutMs, lane: 'bulk' })
        acks += 1
      } catch (error) {
        if (!isFault(error)) throw error
        if (error.code !== 'disk-full') failed.push(member)
        logger.debug({ member, reason: error.message }, 'a member did not take a new picture')
      }
    }
    // The others drop a removed member's connections before it learns why, and they never fetch from it again.
    if (acks === 1 && (members.isRemoved(selfId) || failed.some((member) => presence.alive(member))))
      throw noPrimary('no other member took the image; upload it again')
    if (acks < wanted) logger.warn({ picture: name, acks, wanted }, 'a new picture is on too few disks')
    return { acks, wanted }
  }

  /** The smallest size that is at least so wide, or else the largest. Null when no member has the picture. */
  async size(name: PictureName, width: number): Promise<PictureSize | null> {
    const { pictureDisk } = this.#context
    const own = await readSize(name, width, (start, sizeBytes) => pictureDisk.read(name, start, sizeBytes))
    if (own !== null) return own
    const fetches = this.#fetchesForVisitors
    if (fetches.size >= fetchesMax && !fetches.has(name))
      throw new Fault('overloaded', 'too many pictures are being fetched', {}, { retryAfterSeconds: 1 })
    fetches.add(name)
    const file = await this.file(name).finally(() => fetches.delete(name))
    if (file === null) return null
    return await readSize(name, width, async (start, sizeBytes) => file.subarray(start, start + sizeBytes))
  }

  /** The whole file, from this disk or from another member. Null when no member gave it. */
  async file(name: PictureName): Promise<Uint8Array | null> {
    return (await this.readOwn(name)) ?? (await this.fetch(name, this.#context.logTime.nowMs())).file
  }

  /** Returns the whole file from this disk. Returns null if it is missing, damaged or unreadable, and has it fetched again. */
  async readOwn(name: PictureName): Promise<Uint8Array | null> {
    const { logger, pictureDisk } = this.#context
    const wasHeld = this.#inventory.has(name)
    let reason: string
    try {
      const file = await pictureDisk.read(name, 0, pictureSizeBytesMax)
      if (file !== null && isWhole(name, file)) return file
      reason = file === null ? 'missing' : 'damaged'
    } catch (error) {
      reason = String(error)
    }
    if (!wasHeld) return null
    logger.warn({ picture: name, reason }, 'an image file is unusable; fetching it again')
    this.#inventory.discard(name)
    return null
  }

  /** Fetches an image from the first live member that has it, and stores it if the disk allows. */
  async fetch(name: PictureName, neededAtMs: number): Promise<FetchResult> {
    const known = this.#fetches.get(name)
    if (known !== undefined) return await known
    const fetching = this.#fromOthers(name, neededAtMs).finally(() => this.#fetches.delete(name))
    this.#fetches.set(name, fetching)
    return await fetching
  }

  async #fromOthers(name: PictureName, neededAtMs: number): Promise<FetchResult> {
    const { clock, logger } = this.#context
    const endMs = clock.monotonicMs() + patienceMs
    const denied = new Set<MemberId>()
    for (const member of this.#others()) {
      if (clock.monotonicMs() > endMs) break
      const response = await this.#ask(member, name)
      if (response === null) continue
      const file = Buffer.from(response.file ?? '', 'base64')
      if (!isWhole(name, file)) {
        if (response.file !== null) logger.warn({ member, picture: name }, 'a member sent a damaged image')
        denied.add(member)
        continue
      }
      // The visitor can see it even if this disk has no room for it.
      await this.#inventory.write(name, file, neededAtMs).catch((error: unknown) => {
        logger.warn({ picture: name, reason: String(error) }, 'a picture of a member was not kept')
      })
      return { file, isAbsent: false }
    }
    return { file: null, isAbsent: this.#others().every((member) => denied.has(member)) }
  }

  /** Returns null if the member does not respond. */
  async #ask(member: MemberId, picture: PictureName): Promise<PeerResponseOf<'picture-get'> | null> {
    const { logger, peers } = this.#context
    try {
      const options = { timeoutMs: sendTimeoutMs, lane: 'bulk' } as const
      return await peers.ask(member, { kind: 'picture-get', picture }, options)
    } catch (error) {
      if (!isFault(error)) throw error
      logger.debug({ member, picture, reason: error.message }, 'a member gave no answer about a picture')
      return null
    }
  }

  /** Live members, those of other zones first, and otherwise in any order. */
  #others(): MemberId[] {
    const { members, presence, random, selfId } = this.#context
    const zone = members.get(selfId)?.zone
    const ranked = members
      .list()
      .filter(({ id }) => id !== selfId && presence.alive(id))
      .map((member) => ({ id: member.id, rank: random.next() + (member.zone === zone ? 1 : 0) }))
    return ranked.toSorted((one, other) => one.rank - other.rank).map(({ id }) => id)
  }

  /** Fault `invalid-request` when these are not the bytes of this picture. */
  async #keep(name: PictureName, file: Uint8Array, neededAtMs: number): Promise<void> {
    if (!isWhole(name, file)) throw new Fault('invalid-request', 'the bytes are not those of the picture')
    await this.#inventory.write(name, file, neededAtMs)
  }
}
