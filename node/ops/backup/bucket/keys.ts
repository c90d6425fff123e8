/**
 * The keys of a bucket, without the suffix that encryption adds. A key holds all that writers and restores
 * must know to choose objects, so one listing suffices.
 *
 *     shops/ORIGIN/CLUSTER/KIND/FIELD-…-SIZE-NONCE-CHECKSUM
 *     shops/ORIGIN/images/NAME-SIZE-NONCE-CHECKSUM
 *     shops/ORIGIN/fencing/CLUSTER-SIZE-NONCE-CHECKSUM
 */

import { createHash } from 'node:crypto'
import type { Random } from '../../../util/clock.ts'
import { SoukError } from '../../../util/errors.ts'
import type { ClusterId } from '../../../util/ids.ts'
import type { ImageName } from '../../../util/image.ts'
import type { Bucket } from './port.ts'

/** The numbers in the key of each kind of object. The first is always a log index. */
const fieldNames = {
  /**
   * Completes a full backup through `index` that began at `atMs`. The last three fields describe its rows.
   */
  full: ['index', 'atMs', 'upload', 'parts', 'changedIndex', 'changedAtMs', 'erasedIndex'],
  /**
   * A piece of the backup file with the random id `upload`, which began when the log was applied through
   * `index`.
   */
  part: ['index', 'atMs', 'upload', 'number'],
  /**
   * A segment of the log. `atMs` is the time of its last command, and `lastCrc` identifies its last entry.
   */
  log: ['from', 'through', 'atMs', 'lastCrc'],
  /** The ids that a range of the log erased. */
  erased: ['from', 'through'],
  /**
   * A cart list of the full backup `upload`. Its carts were read after the log entry `index`, and no order
   * after `changedIndex` has changed them. Number 0 describes the full backup, and each other one is a
   * differential backup.
   */
  carts: ['index', 'atMs', 'upload', 'number', 'changedIndex'],
} as const

type Kind = keyof typeof fieldNames
type Fields<K extends Kind> = Readonly<Record<(typeof fieldNames)[K][number], number>>

/** An object of Souk's. It `isWhole` if it has the size in its key, and the reader's encryption. */
export type StoredObject = { readonly key: string; readonly isWhole: boolean }
/** An object with the fields of its key. */
export type Stored<K extends Kind> = StoredObject & Fields<K>
/** Names a timeline: the first cluster of its shop, and its own. */
export type TimelineId = { readonly origin: ClusterId; readonly cluster: ClusterId }
/** The objects of one timeline, each kind in log order. */
export type StoredTimeline = TimelineId & { readonly [K in Kind]: Stored<K>[] }
/** An image of the shop `origin`, which all its timelines share. */
export type StoredImage = StoredObject & { readonly origin: ClusterId; readonly name: ImageName }
/** Everything that Souk has in a bucket. */
export type Listing = {
  readonly timelines: readonly StoredTimeline[]
  readonly images: readonly StoredImage[]
}

const root = 'shops/'
const checksumLength = 32
const keyPattern = new RegExp(
  String.raw`^shops\/([0-9a-f]{32})\/` +
    String.raw`(?:images\/([0-9a-f]{32})|([0-9a-f]{32})\/(full|part|log|erased|carts)\/(\d+(?:-\d+)*))` +
    String.raw`-(\d+)-[0-9a-f]{12}-[0-9a-f]{32}(?:\.plain|\.[0-9a-f]{8}\.age)?$`,
)

/** Marks an object that is not encrypted, in the listing of a reader with a backup key. */
export const plainSuffix = '.plain'

/** Returns the start of a key, up to the first field that is not given. */
export function formatStem<K extends Kind>(id: TimelineId, kind: K, fields: Partial<Fields<K>>): string {
  const numbers = fieldNames[kind].flatMap((name) => (fields as Record<string, number>)[name] ?? [])
  const texts = numbers.map((value, position) =>
    String(Math.floor(value)).padStart(position === 0 ? 15 : 0, '0'),
  )
  return `${root}${id.origin}/${id.cluster}/${kind}/${texts.join('-')}`
}

/** Returns the start of an image's key. */
export function formatImageStem(origin: ClusterId, name: ImageName): string {
  return `${root}${origin}/images/${name}`
}

/** Returns what the keys of a shop's fencing records start with. */
export function formatFencingPrefix(origin: ClusterId): string {
  return `${root}${origin}/fencing/`
}

/** Returns whether a key is that of a fencing record. */
export function isFencingKey(key: string): boolean {
  return key.includes('/fencing/')
}

/** Returns why an object's encryption is not the reader's, or null if it is. */
export function describeEncryption(key: string): string | null {
  if (key.endsWith(plainSuffix)) return 'is not encrypted, so it is read only without --backup-key-file'
  return key.endsWith('.age')
    ? 'is encrypted with a key that was not given; use the shop’s recovery file'
    : null
}

/**
 * A writer replaces the objects that it can't read. It may do that to those that are not encrypted.
 * @throws `conflict` if one has another key.
 */
export function checkEncryption(timelines: readonly StoredTimeline[], images: readonly StoredImage[]): void {
  const lists = [...timelines.map(({ full }) => full), images]
  if (!lists.some((objects) => objects.some(({ key }) => key.endsWith('.age')))) return
  throw new SoukError(
    'conflict',
    '--backup-to is encrypted with a key that this host lacks; give it that ' +
      '--backup-key-file, or choose another prefix',
  )
}

/** The checksum covers the key too, so that a renamed object is refused. */
function computeChecksum(keyStart: string, bytes: Uint8Array): string {
  return createHash('sha256').update(keyStart).update(bytes).digest('hex').slice(0, checksumLength)
}

/**
 * Returns a key that was never used, because some servers delete the old object when an overwrite is
 * interrupted.
 */
export function createKey(stem: string, bytes: Uint8Array, random: Random): string {
  const start = `${stem}-${bytes.byteLength}-${Buffer.from(random.bytes(6)).toString('hex')}-`
  return start + computeChecksum(start, bytes)
}

/** Returns the size that was written under a key. */
export function readSizeBytes(key: string): number {
  return Number(key.split('-').at(-3))
}

/** Returns whether `bytes` are what was written under `key`. */
export function matchesKey(key: string, bytes: Uint8Array): boolean {
  return key.endsWith(computeChecksum(key.slice(0, -checksumLength), bytes))
}

/** Lists the whole bucket. Objects with other keys are not Souk's, and are ignored. */
export async function listBucket(bucket: Bucket): Promise<Listing> {
  const timelines = new Map<string, StoredTimeline>()
  const images: StoredImage[] = []
  for await (const { key, sizeBytes } of bucket.list(root)) {
    const match = keyPattern.exec(key)?.slice(1)
    if (match === undefined) continue
    const [origin, name, cluster, kind, numbers, size] = match as [
      ClusterId,
      ImageName | undefined,
      ClusterId,
      Kind,
      string,
      string,
    ]
    // rclone lists an upload that is in progress, but does not serve it.
    const isReadable = describeEncryption(key) === null
    const storedBytes =
      sizeBytes === Number(size) || !isReadable ? sizeBytes : (await bucket.get(key))?.byteLength
    if (storedBytes === undefined) continue
    const object = { key, isWhole: isReadable && storedBytes === Number(size) }
    if (name !== undefined) {
      images.push({ ...object, origin, name })
      continue
    }
    const values = numbers.split('-').map(Number)
    if (values.length !== fieldNames[kind].length) continue
    const fields = Object.fromEntries(fieldNames[kind].map((field, position) => [field, values[position]]))
    const timeline = timelines.getOrInsertComputed(origin + cluster, () =>
      createEmptyTimeline({ origin, cluster }),
    )
    timeline[kind].push({ ...object, ...fields } as never)
  }
  for (const { full, part, log, erased, carts } of timelines.values())
    for (const objects of [full, part, log, erased, carts])
      objects.sort((one, other) => (one.key < other.key ? -1 : 1))
  return { timelines: [...timelines.values()], images }
}

/** Returns a timeline without objects. */
export function createEmptyTimeline(id: TimelineId): StoredTimeline {
  return { ...id, full: [], part: [], log: [], erased: [], carts: [] }
}

/** Returns all objects of a timeline. */
export function listObjects({ full, part, log, erased, carts }: StoredTimeline): StoredObject[] {
  return [...full, ...part, ...log, ...erased, ...carts]
}
