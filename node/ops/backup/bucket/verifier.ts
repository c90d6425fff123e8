import { hourMs } from '#util/durations.ts'
import type { LogIndex } from '#util/ids.ts'
import { TimeSlice } from '#util/timing.ts'
import { findCartList } from './backup-plan.ts'
import type { BucketContext } from './context.ts'
import {
  mapObjects,
  matchesKey,
  type Stored,
  type StoredImage,
  type StoredObject,
  type StoredTimeline,
} from './keys.ts'
import { findReach, listBackups, listCompleteBackups } from './retention.ts'

const mebibyte = 1024 * 1024
const objectsPerTurn = 2_000
/** A verification round runs once per `--backup-every`, and at least this often. */
const roundIntervalMsMax = 600_000

/**
 * How much one verification round may download from each group of objects, because providers charge for bytes
 * and for requests. An object is checked again after `recheckIntervals` intervals. An interval is
 * `--backup-every`, but at most one hour.
 */
const budgets = {
  newest: { sizeBytes: 8 * mebibyte, objects: 400, recheckIntervals: 1 },
  images: { sizeBytes: 4 * mebibyte, objects: 100, recheckIntervals: 24 },
  older: { sizeBytes: 4 * mebibyte, objects: 100, recheckIntervals: 24 },
}
type Budget = (typeof budgets)[keyof typeof budgets]

type Listing = { readonly own: StoredTimeline; readonly images: readonly StoredImage[] }

/** Returns whether a restore of the newest state succeeds, and reaches a log index. */
function isRestorable(own: StoredTimeline, index: LogIndex): boolean {
  const newest = listCompleteBackups(own).at(-1)
  if (newest === undefined) return index === 0
  if (findCartList(own, newest)?.isWhole === false) return false
  return newest.upload === own.full.at(-1)?.upload && findReach(own, newest).index >= index
}

/**
 * Finds objects that have disappeared from the bucket or fail their checksum. It changes nothing in the
 * bucket. Instead it sets `isWhole: false` on a damaged object in listings, so that `BucketWriter` treats the
 * object as missing and uploads a replacement.
 */
export class BucketVerifier {
  readonly #context: BucketContext
  #damagedKeys = new Set<string>()
  /** The monotonic time at which each object was last read. */
  #checkedAtMs = new Map<string, number>()
  /** The listing that the next verification round checks, or null if no round is due. */
  #due: Listing | null = null
  #roundAtMs: number
  /** The newest full backup of the last listing. */
  #lastBackup: Stored<'full'> | null = null

  constructor(context: BucketContext) {
    this.#context = context
    this.#roundAtMs = context.clock.monotonicMs()
  }

  /** Whether `verify` has work. */
  get isDue(): boolean {
    return this.#due !== null
  }

  /**
   * Calls `list`, and returns the listing with the known damaged objects marked as not whole. Also records
   * whether objects are missing, or earlier damage is repaired.
   */
  async inspect<Own extends Listing>(list: () => Promise<Own>): Promise<Own> {
    const { backupDamage, bucket, clock, everyMs, progress } = this.#context
    const { copiedIndex } = progress
    const beganMs = clock.monotonicMs()
    let damage = backupDamage.unrepaired()
    let listing = this.#mark(await list())
    const isLost = (): boolean => !isRestorable(listing.own, copiedIndex) || this.#lacksBackup(listing.own)
    if (damage === null && isLost()) {
      // List the bucket again before reporting a loss, because a listing isn't atomic. If another node adds a
      // new backup and deletes the old one while the listing runs, the listing can miss both.
      listing = this.#mark(await list())
      if (isLost() && backupDamage.unrepaired() === null) {
        backupDamage.report(`objects are missing from ${bucket.url}`, null)
        damage = backupDamage.unrepaired()
      }
    }
    const isIntact = isRestorable(listing.own, Math.max(1, copiedIndex))
    if (damage !== null && isIntact && !this.#lacksImage(listing, damage.name))
      backupDamage.markRepaired(damage)
    this.#lastBackup = listCompleteBackups(listing.own).at(-1) ?? null
    if (beganMs - this.#roundAtMs >= Math.min(everyMs, roundIntervalMsMax)) {
      this.#roundAtMs = beganMs
      this.#due = listing
    }
    return listing
  }

  /**
   * Downloads the objects of one round, one at a time. Returns whether it found damage.
   * @throws `storage-failed`
   */
  async verify(): Promise<boolean> {
    const listing = this.#due
    if (listing === null) return false
    const groups = await this.#group(listing)
    let isDamaged = false
    // Verify the newest backup last. The status shows only the latest finding, and damage to the newest
    // backup matters most.
    for (const name of ['older', 'images', 'newest'] as const)
      if (await this.#verifyGroup(groups[name], budgets[name])) isDamaged = true
    if (this.#due === listing) this.#due = null
    return isDamaged
  }

  #mark<Own extends Listing>(listing: Own): Own {
    const name = this.#context.backupDamage.latest()?.name ?? null
    if (name !== null) this.#damagedKeys.add(name)
    if (this.#damagedKeys.size === 0) return listing
    const listed = new Set<string>()
    const mark = <Item extends StoredObject>(objects: readonly Item[]): Item[] =>
      objects.map((object) => {
        if (!this.#damagedKeys.has(object.key)) return object
        listed.add(object.key)
        return { ...object, isWhole: false }
      })
    const own = mapObjects(listing.own, mark)
    const images = mark(listing.images)
    this.#damagedKeys = listed
    return { ...listing, own, images }
  }

  /**
   * Returns whether the newest backup of the previous listing has disappeared although retention would have
   * kept it. This detects an emptied bucket even if a new full backup has since made the newest state
   * restorable again.
   */
  #lacksBackup(own: StoredTimeline): boolean {
    const { full } = own
    const { backupDamage, keep } = this.#context
    const last = this.#lastBackup
    // Don't report a loss if retention may have deleted the backup early, which it does after damage or after
    // an erasure of personal data.
    if (last === null || backupDamage.latest() !== null) return false
    const isAccountedFor = full.some(
      ({ upload, erasedIndex }) => upload === last.upload || erasedIndex > last.index,
    )
    const later = full.filter(({ key }) => key > last.key)
    return !isAccountedFor && listBackups(own, later).length < keep
  }

  /**
   * Returns whether the damaged object `key` is an image that the shop still has, and of which the bucket has
   * no intact copy.
   */
  #lacksImage({ images }: Listing, key: string | null): boolean {
    const name = images.find((image) => image.key === key)?.name
    if (name === undefined || !this.#context.imageInventory.has(name)) return false
    return !images.some((image) => image.name === name && image.isWhole)
  }

  /**
   * Returns the keys that are due for a check in each group, and forgets the objects that are no longer in
   * the bucket.
   */
  async #group({ own, images }: Listing): Promise<Record<keyof typeof budgets, string[]>> {
    const { clock, everyMs } = this.#context
    const groups = { newest: [] as string[], images: [] as string[], older: [] as string[] }
    const checkedAtMs = new Map<string, number>()
    const slice = new TimeSlice(clock, objectsPerTurn)
    const add = async <Item extends StoredObject>(
      objects: readonly Item[],
      toGroup: (object: Item) => keyof typeof budgets,
    ): Promise<void> => {
      for (const object of objects) {
        await slice.step()
        const group = toGroup(object)
        const atMs = this.#checkedAtMs.get(object.key)
        const recheckMs = budgets[group].recheckIntervals * Math.min(everyMs, hourMs)
        if (atMs !== undefined && clock.monotonicMs() - atMs < recheckMs) checkedAtMs.set(object.key, atMs)
        else if (object.isWhole && !this.#damagedKeys.has(object.key)) groups[group].push(object.key)
      }
    }
    const newest = listCompleteBackups(own).at(-1)
    await add([...own.full, ...own.part], ({ upload }) => (upload === newest?.upload ? 'newest' : 'older'))
    await add([...own.log, ...own.erased], ({ through }) =>
      through > (newest?.index ?? 0) ? 'newest' : 'older',
    )
    const list = newest && findCartList(own, newest)
    await add(own.carts, (one) => (one === list ? 'newest' : 'older'))
    await add(own.history, () => 'newest')
    await add(images, () => 'images')
    this.#checkedAtMs = checkedAtMs
    return groups
  }

  async #verifyGroup(keys: string[], budget: Budget): Promise<boolean> {
    const { backupDamage, bucket, clock, metrics, random } = this.#context
    let isDamaged = false
    let sizeBytes = 0
    for (
      let count = 0;
      keys.length > 0 && count < budget.objects && sizeBytes < budget.sizeBytes;
      count += 1
    ) {
      // Pick objects at random. With a fixed order, each new writer would start over, and the last objects
      // might never be checked.
      const key = keys.splice(Math.floor(random.next() * keys.length), 1)[0]!
      const isIntact = async (): Promise<boolean> => {
        const bytes = await bucket.get(key)
        sizeBytes += bytes?.byteLength ?? 0
        metrics.add('backup_verified_bytes_total', bytes?.byteLength ?? 0)
        // A missing object isn't damage here, because retention may have just deleted it. If it is really
        // lost, the next listing reports that.
        return bytes === null || matchesKey(key, bytes)
      }
      // Download a second time before reporting damage, because the first download may have been corrupted in
      // transit.
      if ((await isIntact()) || (await isIntact())) {
        this.#checkedAtMs.set(key, clock.monotonicMs())
        continue
      }
      isDamaged = true
      this.#damagedKeys.add(key)
      backupDamage.report(`${key} fails its checksum`, key)
    }
    return isDamaged
  }
}
