/**
 * The object keys of a bucket, without the suffix that encryption adds. A key holds everything that writers
 * and restores need to choose objects, so they download only the objects that they use.
 *
 *     shops/ORIGIN/CLUSTER/KIND/FIELD-…-gGENERATION-SIZE-NONCE-CHECKSUM_SIGNATURE
 *     shops/ORIGIN/images/NAME-SIZE-NONCE-CHECKSUM_SIGNATURE
 *     shops/ORIGIN/fencing/CLUSTER-SIZE-NONCE-CHECKSUM
 *
 * ORIGIN is the id of the shop's first cluster. CLUSTER is the id of a timeline: the life of one cluster,
 * which begins with a bootstrap, a restore or a recovery. GENERATION is the random id of a Raft term. It
 * tells apart the objects of two histories (sequences of log entries) that a snapshot or clone of a host has
 * forked.
 *
 * History records are in fencing/CLUSTER/history/, so that one request lists everything that can stop a node.
 */

import { createHash, hash } from 'node:crypto'
import type { FencingSigner } from '#node/core/cluster/timelines/fencing.ts'
import type { Random } from '#util/clock.ts'
import { conflict } from '#util/errors.ts'
import { findGeneration, type Generations } from '#util/generations.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { ignoreRefused, type Bucket, type ListedObject } from './port.ts'

/** The numbers in the key of each kind of object. The first is always a log index. */
const fieldNames = {
  /**
   * The manifest that completes a full backup through log index `index`, begun at `atMs`. The last three
   * fields give the last change and the last erasure in the backup's rows.
   */
  full: ['index', 'atMs', 'upload', 'parts', 'changedIndex', 'changedAtMs', 'erasedIndex'],
  /**
   * Piece `number` of the backup file whose random id is `upload`. The backup began when the log was applied
   * through `index`.
   */
  part: ['index', 'atMs', 'upload', 'number'],
  /**
   * A segment of the log. `atMs` is the time of its last command, and `lastCrc` identifies its last entry.
   */
  log: ['from', 'through', 'atMs', 'lastCrc'],
  /** The ids of the accounts, guests and orders that a range of the log erased. */
  erased: ['from', 'through'],
  /**
   * A cart list, which describes all carts by their differences from the full backup `upload`. The carts were
   * read after log entry `index` was applied. Every checkout that had removed items from them is in the log
   * through `changedIndex`. List number 0 describes the full backup itself, and each higher number is a
   * differential backup.
   */
  carts: ['index', 'atMs', 'upload', 'number', 'changedIndex'],
  /**
   * A history record, which lists the generations (the random ids of the Raft terms) of one log through
   * `index`. `startedAtMs` is the time of its upload.
   */
  history: ['index', 'startedAtMs'],
} as const

/** The kinds of object that a cluster writes to its folder in the bucket. */
export type Kind = keyof typeof fieldNames
const kinds = Object.keys(fieldNames) as Kind[]
type Fields<K extends Kind> = Readonly<Record<(typeof fieldNames)[K][number], number>>

/**
 * An object that Souk wrote. `isWhole` is true if it has the size that its key states, and is encrypted the
 * way the reader expects.
 */
export type StoredObject = Omit<ListedObject, 'sizeBytes'> & { readonly isWhole: boolean }
/**
 * The index of the last log entry that an object depends on, and the generation (the random id of the Raft
 * term) of that entry.
 */
export type Stamp = { readonly index: LogIndex; readonly generation: string }
/** An object that one cluster has written. Its `stamp` is null if its key is of the oldest form. */
export type StampedObject = StoredObject & { readonly stamp: Stamp | null }
/** An object with the fields of its key. */
export type Stored<K extends Kind> = StampedObject & Fields<K>
/**
 * Identifies a timeline (the life of one cluster): `cluster` is its own cluster id, and `origin` is the id of
 * the shop's first cluster.
 */
export type TimelineId = { readonly origin: ClusterId; readonly cluster: ClusterId }
/**
 * The ids that a node needs to build the keys of its uploads. `writtenBy` has the generations (the random ids
 * of the Raft terms) of the node's log, one of which goes into each key.
 */
export type WriterId = TimelineId & { readonly writtenBy?: Generations }
/** The objects of one timeline (the life of one cluster id), by kind. Each list is in log order. */
export type StoredTimeline = TimelineId & { readonly [K in Kind]: Stored<K>[] } & {
  /** `log` has every segment with an entry after this index, and may lack the earlier segments. */
  readonly listedAfter: LogIndex
}
/**
 * An image in the bucket. Images are stored under the id of the shop's first cluster (`origin`), so restored
 * and recovered clusters share them.
 */
export type StoredImage = StoredObject & { readonly origin: ClusterId; readonly name: ImageName }
/** The objects that a listing has found in a bucket. */
export type Listing = {
  readonly timelines: readonly StoredTimeline[]
  readonly images: readonly StoredImage[]
}

/** What all of Souk's keys start with. */
export const root = 'shops/'
const checksumLength = 32
/**
 * The length of the signature in an object key, in hex digits (80 bits). That is enough, because an attacker
 * has to upload an object for each guess. The signature must be short, because a file name may have only 255
 * bytes.
 */
const signatureLength = 20
const signaturesMax = 2
const keyPattern = new RegExp(
  String.raw`^shops\/([0-9a-f]{32})\/(?:images\/([0-9a-f]{32})|` +
    String.raw`(?:fencing\/(?=\w+\/history\/))?([0-9a-f]{32})\/(${kinds.join('|')})\/` +
    String.raw`(\d+(?:-\d+)*)(?:-g([0-9a-f]{16}))?)` +
    String.raw`-(\d+)-[0-9a-f]{12}-[0-9a-f]{32}(?:_[0-9a-f]{20}){0,2}(?:\.plain|\.[0-9a-f]{8}\.age)?$`,
)

/** The suffix that marks an unencrypted object in the listing of a reader that has a backup key. */
export const plainSuffix = '.plain'

/** Returns the start of a key, up to the first field that is not given. */
export function formatStem<K extends Kind>(id: WriterId, kind: K, fields: Partial<Fields<K>>): string {
  const numbers = fieldNames[kind].flatMap((name) => (fields as Record<string, number>)[name] ?? [])
  const texts = numbers.map((value, position) => (position === 0 ? formatIndex(value) : Math.floor(value)))
  const generation = findGeneration(id.writtenBy ?? [], getStampIndex(fields))
  if (generation !== null) texts.push(`g${generation}`)
  return formatFolder(id, kind) + texts.join('-')
}

/** Pads a log index with zeros, so that keys sort in log order. */
export function formatIndex(index: LogIndex): string {
  return String(index).padStart(15, '0')
}

/** Returns the folder of one kind of a timeline's objects, with a trailing slash. */
export function formatFolder({ origin, cluster }: TimelineId, kind: Kind): string {
  return `${root}${origin}/${kind === 'history' ? 'fencing/' : ''}${cluster}/${kind}/`
}

function getStampIndex(fields: Readonly<Record<string, number | undefined>>): LogIndex {
  return Math.max(fields['through'] ?? fields['index'] ?? 0, fields['changedIndex'] ?? 0)
}

/** Returns the start of an image's key, or without `name` the folder of the shop's images. */
export function formatImageStem(origin: ClusterId, name = ''): string {
  return `${root}${origin}/images/${name}`
}

/** Returns what the keys of a shop's fencing records start with. */
export function formatFencingPrefix(origin: ClusterId): string {
  return `${root}${origin}/fencing/`
}

/**
 * Returns whether a key belongs to a fencing record (which tells a replaced cluster to stop) or to a probe
 * (which asks whether a shop is still running). Those objects are never encrypted.
 */
export function isFencingKey(key: string): boolean {
  return key.includes('/fencing/') && !key.includes('/history/')
}

/** Returns why the reader can't read an object because of its encryption, or null if it can. */
export function describeEncryption(key: string): string | null {
  if (key.endsWith(plainSuffix)) return 'is not encrypted, so it is read only without --backup-key-file'
  return key.endsWith('.age')
    ? 'is encrypted with a key that was not given; use the shop’s recovery file'
    : null
}

/**
 * Checks that no manifest or image in the bucket is encrypted with a key that this host lacks. Otherwise this
 * node would treat those objects as damaged and replace them.
 * @throws `conflict` if an object is encrypted with another key.
 */
export function checkEncryption(timelines: readonly StoredTimeline[], images: readonly StoredImage[]): void {
  const lists = [...timelines.map((timeline) => timeline.full), images]
  if (!lists.some((objects) => objects.some(({ key }) => key.endsWith('.age')))) return
  throw conflict(
    '--backup-to is encrypted with a key that this host lacks; give it that ' +
      '--backup-key-file, or choose another prefix',
  )
}

/**
 * Returns the checksum of an object's content and the start of its key. Including the key detects a renamed
 * object.
 */
function computeChecksum(keyStart: string, bytes: Uint8Array): string {
  return createHash('sha256').update(keyStart).update(bytes).digest('hex').slice(0, checksumLength)
}

/**
 * Returns the shortened signatures of an object key. There are two while the cluster secret is being rotated.
 */
function sign(unsigned: string, signer: FencingSigner): string[] {
  return signer.sign('fencing', unsigned).map((one) => hash('sha256', one).slice(0, signatureLength))
}

/**
 * Returns whether an object key was signed with the cluster secret. The key includes the checksum, so this
 * also authenticates content that matches the key.
 */
export function isSigned(key: string, signer: FencingSigner): boolean {
  const [unsigned, ...signatures] = key.split('_')
  return sign(unsigned!, signer).some((signature) => signatures.includes(signature))
}

/**
 * Returns a new, unique object key for `bytes`. Keys are never reused, because some servers delete the old
 * object when an overwrite is interrupted.
 */
export function createKey(stem: string, bytes: Uint8Array, random: Random, signer?: FencingSigner): string {
  const start = `${stem}-${bytes.byteLength}-${random.bytes(6).toHex()}-`
  const unsigned = start + computeChecksum(start, bytes)
  return [unsigned, ...(signer ? sign(unsigned, signer).slice(0, signaturesMax) : [])].join('_')
}

/** Returns the object size that a key states. */
export function readSizeBytes(key: string): number {
  return Number(key.split('-').at(-3))
}

/** Returns whether `bytes` are what was written under `key`. */
export function matchesKey(key: string, bytes: Uint8Array): boolean {
  const unsigned = key.split('_')[0]!
  return unsigned.endsWith(computeChecksum(unsigned.slice(0, -checksumLength), bytes))
}

/** An image, or an object of the timeline `id` with the fields of its `kind`. */
type ParsedObject = { readonly kind?: Kind; readonly id: TimelineId; readonly object: StoredObject }

/**
 * Reads the fields in the key of a listed object. Returns null if the object is not Souk's, or is still being
 * uploaded.
 * @throws `storage-failed`
 */
export async function parseObject(
  bucket: Bucket,
  { sizeBytes, ...listed }: ListedObject,
): Promise<ParsedObject | null> {
  const { key } = listed
  const match = keyPattern.exec(key)?.slice(1)
  if (match === undefined) return null
  const [origin, name, cluster, kind, numbers, generation, size] = match as [
    ClusterId,
    ImageName | undefined,
    ClusterId,
    Kind,
    string,
    string | undefined,
    string,
  ]
  // If the listed size differs from the size in the key, download the object to find out why. rclone lists an
  // upload that is still in progress, but doesn't serve it. If the bucket refuses the download, keep the
  // object as a damaged one, because its key may be the only sign of later changes.
  const isReadable = describeEncryption(key) === null
  const storedBytes =
    sizeBytes === Number(size) || !isReadable || listed.isDeleted
      ? sizeBytes
      : await bucket.get(key).then(
          (bytes) => bytes?.byteLength,
          (error: unknown) => ignoreRefused(error) ?? sizeBytes,
        )
  if (storedBytes === undefined) return null
  const object = { ...listed, isWhole: isReadable && storedBytes === Number(size) }
  const id = { origin, cluster }
  if (name !== undefined) return { id, object: { ...object, origin, name } as StoredImage }
  const values = numbers.split('-').map(Number)
  if (values.length !== fieldNames[kind].length) return null
  const fields = Object.fromEntries(fieldNames[kind].map((field, position) => [field, values[position]]))
  const stamp = generation === undefined ? null : { index: getStampIndex(fields), generation }
  return { kind, id, object: { ...object, ...fields, stamp } as StampedObject }
}

function createTimeline(
  { origin, cluster, listedAfter = 0 }: TimelineId & Partial<StoredTimeline>,
  list: (kind: Kind) => StampedObject[],
): StoredTimeline {
  return {
    origin,
    cluster,
    listedAfter,
    ...Object.fromEntries(kinds.map((kind) => [kind, list(kind)])),
  } as StoredTimeline
}

/** Returns a timeline without objects. */
export function createEmptyTimeline(id: TimelineId): StoredTimeline {
  return createTimeline(id, () => [])
}

/** Returns a timeline in which `map` has replaced the objects of each kind. */
export function mapObjects(
  timeline: StoredTimeline,
  map: (objects: readonly StampedObject[]) => StampedObject[],
): StoredTimeline {
  return createTimeline(timeline, (kind) => map(timeline[kind]))
}

/** Returns a timeline with only some of its objects. */
export function filterObjects(
  timeline: StoredTimeline,
  isKept: (object: StampedObject) => boolean,
): StoredTimeline {
  return createTimeline(timeline, (kind) => timeline[kind].filter(isKept))
}

/** Returns all objects of a timeline. */
export function listObjects(timeline: StoredTimeline): StampedObject[] {
  return kinds.flatMap<StampedObject>((kind) => timeline[kind])
}
