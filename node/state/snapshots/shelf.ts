/** Copies of `shop.db` for other members to read. The log entries and catalog versions after a copy stay while it is made or read. */
import type { Environment } from '../../kit/environment.ts'
import { Fault } from '../../kit/faults.ts'
import type { CatalogVersion, LogIndex, MemberId } from '../../kit/ids.ts'
import type { ShopDatabase } from '../shop.ts'
import type { CopyKind } from './copy.ts'
import type { SnapshotSource } from './source.ts'
import type { CancelTimer } from '../../kit/clock.ts'

/** Copies held at once: each is a file of a fifth of the catalog's size. */
const copiesMax = 4
/** Readers at once, over all copies. Each takes one chunk at a time, so they share the lane fairly. */
const readersMax = 64
/** Members that ask within this time share a copy. One pull brings them the rest. */
const shareableMs = 10_000
/** A reader is gone when it asks for nothing for this long. Until then it may come back after a lost connection. */
const readerIdleMs = 30_000

type Copy = {
  readonly kind: CopyKind
  readonly making: Promise<SnapshotSource>
  readonly begunAtMs: number
  /** Infinity while the copy is being made. */
  madeAtMs: number
  /** The rows when the copy was begun. The copy itself is not older. */
  readonly base: Pick<SnapshotSource, 'applied' | 'catalog'>
  source: SnapshotSource | null
  readers: number
  /** A reader found it wrong or too old: nobody else gets it. */
  isStale: boolean
}
type Reader = {
  readonly id: string
  readonly member: MemberId
  readonly copy: Copy
  hasRead: boolean
  cancel: CancelTimer
}
type OpenedCopy = { readonly id: string; readonly source: SnapshotSource; readonly makingMs: number }

type SnapshotShelfOptions = Pick<Environment, 'clock' | 'logger' | 'random'> & {
  shop: ShopDatabase
}

export class SnapshotShelf {
  readonly #options: SnapshotShelfOptions
  readonly #copies = new Set<Copy>()
  readonly #readers = new Map<string, Reader>()

  constructor(options: SnapshotShelfOptions) {
    this.#options = options
  }

  stop(): void {
    for (const id of this.#readers.keys()) this.close(id)
  }

  /** The oldest log index that a reader of a full copy must be able to go on from. */
  pinnedIndex(): LogIndex | null {
    const indexes = [...this.#copies].flatMap(({ kind, source, base }) =>
      kind === 'full' ? [(source ?? base).applied.index] : [],
    )
    return indexes.length === 0 ? null : Math.min(...indexes)
  }

  /** The oldest catalog version that a reader must be able to go on from. */
  pinnedVersion(): CatalogVersion | null {
    const versions = [...this.#copies].flatMap(({ kind, source, base }) =>
      kind === 'backup' ? [] : [(source ?? base).catalog.version],
    )
    return versions.length === 0 ? null : Math.min(...versions)
  }

  /**
   * Opens a copy that was made a moment ago, or a new one. A member that asks for a full copy again goes on with the same one, and
   * so does a back-up if it has the entry `index`, and a catalog copy until shortly after it is made. A back-up has a copy of its own, which is newer than all that it has gathered.
   */
  async open(kind: CopyKind, member: MemberId, index: LogIndex = 0): Promise<OpenedCopy> {
    const known = [...this.#readers.values()].find(
      (reader) => reader.member === member && reader.copy.kind === kind,
    )
    if (known !== undefined) {
      const { copy } = known
      const source = await copy.making
      const isRecent = this.#options.clock.monotonicMs() - copy.madeAtMs < shareableMs
      if (kind === 'catalog' ? isRecent && !known.hasRead : source.applied.index >= index)
        return { id: known.id, source, makingMs: copy.madeAtMs - copy.begunAtMs }
      this.close(known.id)
    }
    if (this.#readers.size >= readersMax) throw tooMany()
    const copy = (kind === 'backup' ? undefined : this.#shareable(kind)) ?? this.#make(kind)
    const id = Buffer.from(this.#options.random.bytes(12)).toString('hex')
    const reader: Reader = { id, member, copy, hasRead: false, cancel: () => undefined }
    copy.readers += 1
    this.#readers.set(id, reader)
    try {
      const source = await copy.making
      // Making the copy of a large shop may take longer than a reader may be idle.
      if (this.#readers.has(id)) reader.cancel = this.#expiry(id)
      return { id, source, makingMs: copy.madeAtMs - copy.begunAtMs }
    } catch (error) {
      this.close(id)
      throw error
    }
  }

  /** Fault `not-found` for everybody but the member it was opened for: a full copy holds accounts and orders. */
  async read(member: MemberId, id: string, offset: number, sizeBytesMax: number): Promise<Uint8Array> {
    const reader = this.#readers.get(id)
    if (reader === undefined || reader.member !== member)
      throw new Fault('not-found', 'no such snapshot is open for you')
    reader.hasRead = true
    this.keep(id)
    const source = await reader.copy.making
    return await source.read(offset, sizeBytesMax)
  }

  /** The reader is there, though it may ask for nothing while it checks what it has. */
  keep(id: string): void {
    const reader = this.#readers.get(id)
    if (reader === undefined) return
    reader.cancel()
    reader.cancel = this.#expiry(id)
  }

  /** The reader is done. */
  close(id: string): void {
    const reader = this.#readers.get(id)
    if (reader === undefined) return
    this.#readers.delete(id)
    reader.cancel()
    reader.copy.readers -= 1
    this.#discardUnread(reader.copy)
  }

  /** As `close`, and the next reader gets a newer copy. */
  refused(id: string): void {
    const copy = this.#readers.get(id)?.copy
    if (copy !== undefined) copy.isStale = true
    this.close(id)
  }

  #shareable(kind: CopyKind): Copy | undefined {
    const nowMs = this.#options.clock.monotonicMs()
    return [...this.#copies].find(
      (copy) => copy.kind === kind && !copy.isStale && nowMs - copy.begunAtMs < shareableMs,
    )
  }

  #make(kind: CopyKind): Copy {
    if (this.#copies.size >= copiesMax) throw tooMany()
    const { shop, clock } = this.#options
    const copy: Copy = {
      kind,
      base: { applied: shop.applied(), catalog: shop.versions.current() },
      making: shop.snapshot(kind),
      begunAtMs: clock.monotonicMs(),
      madeAtMs: Infinity,
      source: null,
      readers: 0,
      isStale: false,
    }
    this.#copies.add(copy)
    copy.making.then(
      (source) => {
        copy.source = source
        copy.madeAtMs = clock.monotonicMs()
        this.#discardUnread(copy)
      },
      () => this.#copies.delete(copy),
    )
    return copy
  }

  #discardUnread(copy: Copy): void {
    if (copy.readers > 0 || copy.source === null || !this.#copies.delete(copy)) return
    copy.source.close().catch((error: unknown) => {
      this.#options.logger.warn(
        { reason: String(error) },
        'the file of a snapshot could not be removed; the next start removes it',
      )
    })
  }

  #expiry(id: string): CancelTimer {
    if (this.#options.clock.isStopped) throw new Fault('internal', 'this node is stopping')
    return this.#options.clock.timer(readerIdleMs, () => this.close(id))
  }
}

function tooMany(): Fault {
  return new Fault('overloaded', 'too many snapshots are being read here', {}, { retryAfterSeconds: 2 })
}
