import { clamp } from 'es-toolkit/math'
import type { ShopDatabase } from '#node/core/state/shop.ts'
import { logFailure, type CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError, notFound } from '#util/errors.ts'
import type { CatalogVersion, LogIndex, MemberId } from '#util/ids.ts'
import { overloaded } from '#util/timing.ts'
import type { CopyKind } from './copy.ts'
import type { SnapshotSource } from './source.ts'

/** Maximum snapshots held at once. Each is a file of about a fifth of the database's size. */
const snapshotsMax = 4
/** Most snapshot downloads open at once, across all snapshots. */
const readersMax = 64
/**
 * A snapshot younger than this is reused for further requests. Its receivers pull the later changes
 * afterward.
 */
const shareableMs = 10_000
const stallTimeout = { minMs: 20_000, maxMs: 300_000 }
/** The sender keeps an idle download open for this long after the receiver would have stopped retrying. */
const expiryMarginMs = 10_000

/**
 * Returns how long a download that has run for `spentMs` may stall before it is abandoned. That is about as
 * long as starting over would take, but between 20 seconds and 5 minutes. The upper limit matters because the
 * sender can't compact its log during the download.
 */
export function getStallTimeoutMs(spentMs: number): number {
  return clamp(spentMs, stallTimeout.minMs, stallTimeout.maxMs)
}

type StoredSnapshot = {
  readonly kind: CopyKind
  readonly creation: Promise<SnapshotSource>
  readonly startedAtMs: number
  /** Infinity while the snapshot is being created. */
  createdAtMs: number
  /**
   * The log position and catalog version when creation started. The finished snapshot is at least this new.
   */
  readonly base: Pick<SnapshotSource, 'applied' | 'catalog'>
  source: SnapshotSource | null
  readers: number
  /** A reader rejected the snapshot, so it is not shared with new readers. */
  isStale: boolean
}
type Reader = {
  readonly id: string
  readonly member: MemberId
  readonly snapshot: StoredSnapshot
  /** The monotonic time of the last read, or null before the first. */
  readAtMs: number | null
  hasReadAll: boolean
  cancel: CancelTimer
}
type OpenedSnapshot = { readonly id: string; readonly source: SnapshotSource; readonly creationMs: number }

type SnapshotStoreOptions = Pick<Environment, 'clock' | 'logger' | 'random'> & { shop: ShopDatabase }

/**
 * Holds the snapshots that other members are downloading, and pins the log entries and catalog versions after
 * them.
 */
export class SnapshotStore {
  readonly #options: SnapshotStoreOptions
  readonly #snapshots = new Set<StoredSnapshot>()
  readonly #readers = new Map<string, Reader>()

  constructor(options: SnapshotStoreOptions) {
    this.#options = options
  }

  stop(): void {
    for (const id of this.#readers.keys()) this.close(id)
  }

  /**
   * Returns the lowest log index of any full snapshot that is being downloaded, or null. The log must retain
   * the entries after that index, because the receiver needs them next.
   */
  pinnedIndex(): LogIndex | null {
    const indexes = [...this.#snapshots].flatMap(({ kind, source, base }) =>
      kind === 'full' ? [(source ?? base).applied.index] : [],
    )
    return indexes.length === 0 ? null : Math.min(...indexes)
  }

  /**
   * Returns the lowest catalog version of any snapshot that is being downloaded, or null. All later versions
   * must be retained, because the receiver needs them next.
   */
  pinnedVersion(): CatalogVersion | null {
    const versions = [...this.#snapshots].flatMap(({ kind, source, base }) =>
      kind === 'backup' ? [] : [(source ?? base).catalog.version],
    )
    return versions.length === 0 ? null : Math.min(...versions)
  }

  /**
   * Opens a snapshot for `member`, sharing a recent one with other members if possible. Backups are never
   * shared. If the member already has a snapshot of this kind open, returns it again: a full snapshot or
   * backup if it covers `index`, and a catalog snapshot if it is recent and still unread.
   * @throws `overloaded` if too many snapshots or downloads are open.
   */
  async open(kind: CopyKind, member: MemberId, index: LogIndex = 0): Promise<OpenedSnapshot> {
    const existing = [...this.#readers.values()].find(
      (reader) => reader.member === member && reader.snapshot.kind === kind,
    )
    if (existing !== undefined) {
      const { snapshot } = existing
      const source = await snapshot.creation
      const isRecent = this.#options.clock.monotonicMs() - snapshot.createdAtMs < shareableMs
      if (kind === 'catalog' ? isRecent && existing.readAtMs === null : source.applied.index >= index)
        return { id: existing.id, source, creationMs: snapshot.createdAtMs - snapshot.startedAtMs }
      this.close(existing.id)
    }
    if (this.#readers.size >= readersMax) throw tooMany()
    const snapshot = (kind === 'backup' ? undefined : this.#findShareable(kind)) ?? this.#create(kind)
    const id = this.#options.random.bytes(12).toHex()
    const reader: Reader = {
      id,
      member,
      snapshot,
      readAtMs: null,
      hasReadAll: false,
      cancel: () => undefined,
    }
    snapshot.readers += 1
    this.#readers.set(id, reader)
    try {
      const source = await snapshot.creation
      // Start the download's idle timer only after the snapshot exists, since creating it can take longer.
      this.keepAlive(id)
      return { id, source, creationMs: snapshot.createdAtMs - snapshot.startedAtMs }
    } catch (error) {
      this.close(id)
      throw error
    }
  }

  /**
   * Reads a chunk.
   * @throws `not-found` unless the snapshot was opened for `member`, since it may contain personal data.
   */
  async read(member: MemberId, id: string, offset: number, sizeBytesMax: number): Promise<Uint8Array> {
    const reader = this.#readers.get(id)
    if (reader === undefined || reader.member !== member) throw notFound('no such snapshot is open for you')
    reader.readAtMs = this.#options.clock.monotonicMs()
    this.keepAlive(id)
    const source = await reader.snapshot.creation
    const bytes = await source.read(offset, sizeBytesMax)
    reader.hasReadAll ||= offset + bytes.length >= source.sizeBytes
    if (reader.hasReadAll) this.keepAlive(id)
    return bytes
  }

  /** Resets the reader's idle timer. */
  keepAlive(id: string): void {
    const reader = this.#readers.get(id)
    if (reader === undefined) return
    reader.cancel()
    reader.cancel = this.#scheduleExpiry(reader)
  }

  /** Closes a reader, and deletes the snapshot if it was the last one. */
  close(id: string): void {
    const reader = this.#readers.get(id)
    if (reader === undefined) return
    this.#readers.delete(id)
    reader.cancel()
    reader.snapshot.readers -= 1
    this.#discardUnread(reader.snapshot)
  }

  /** Closes a reader that rejected its snapshot, so that the next reader gets a newer one. */
  reject(id: string): void {
    const snapshot = this.#readers.get(id)?.snapshot
    if (snapshot !== undefined) snapshot.isStale = true
    this.close(id)
  }

  #findShareable(kind: CopyKind): StoredSnapshot | undefined {
    const nowMs = this.#options.clock.monotonicMs()
    return [...this.#snapshots].find(
      (snapshot) => snapshot.kind === kind && !snapshot.isStale && nowMs - snapshot.startedAtMs < shareableMs,
    )
  }

  #create(kind: CopyKind): StoredSnapshot {
    if (this.#snapshots.size >= snapshotsMax) throw tooMany()
    const { shop, clock } = this.#options
    const snapshot: StoredSnapshot = {
      kind,
      base: { applied: shop.applied(), catalog: shop.versions.current() },
      creation: shop.snapshot(kind),
      startedAtMs: clock.monotonicMs(),
      createdAtMs: Infinity,
      source: null,
      readers: 0,
      isStale: false,
    }
    this.#snapshots.add(snapshot)
    snapshot.creation.then(
      (source) => {
        snapshot.source = source
        snapshot.createdAtMs = clock.monotonicMs()
        this.#discardUnread(snapshot)
      },
      () => this.#snapshots.delete(snapshot),
    )
    return snapshot
  }

  #discardUnread(snapshot: StoredSnapshot): void {
    if (snapshot.readers > 0 || snapshot.source === null || !this.#snapshots.delete(snapshot)) return
    snapshot.source
      .close()
      .catch(
        logFailure(
          this.#options.logger,
          'warn',
          'the file of a snapshot could not be removed; the next start removes it',
        ),
      )
  }

  #scheduleExpiry({ id, snapshot, readAtMs, hasReadAll }: Reader): CancelTimer {
    if (this.#options.clock.isStopped) throw new SoukError('internal', 'this node is stopping')
    const spentMs = readAtMs === null || hasReadAll ? 0 : readAtMs - snapshot.createdAtMs
    return this.#options.clock.timer(getStallTimeoutMs(spentMs) + expiryMarginMs, () => this.close(id))
  }
}

function tooMany(): SoukError {
  return overloaded('too many snapshots are being read here', 2)
}
