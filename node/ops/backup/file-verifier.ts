import type { Core } from '../../core/wiring.ts'
import { getCheckIntervalMs, type BackupDamage } from './damage.ts'
import { matchesDigest } from './file.ts'

/** The average rate at which backup files are read again: 1 MiB a second. */
const readBytesPerMs = 1_024
/** A file can't be read once if another member deletes it meanwhile. */
const failedReadsMax = 2

/** A backup's date, and its position in the order in which its directory's backups were written. */
export type WrittenBackup = { readonly atMs: number; readonly sequence: number }

/** Reads the backups in a directory. */
export interface BackupFiles {
  /** Returns the backup that was written last, or null if there is none. */
  findNewest(): Promise<(WrittenBackup & { readonly name: string }) | null>
  /** Yields a backup in pieces of about a megabyte. */
  read(name: string): AsyncIterable<Uint8Array>
}

type FileVerifierContext = Pick<Core, 'clock' | 'logger' | 'metrics'> & {
  readonly backupDamage: BackupDamage
}

/** Checks that the newest file of a backup directory is still there, and matches its checksum. */
export class FileVerifier {
  readonly #context: FileVerifierContext
  readonly #storage: BackupFiles
  readonly #intervalMs: number
  /** The monotonic time of the next check, or Infinity while one runs. */
  #checkAtMs: number
  /** Checks before this monotonic time only list the directory. */
  #readAtMs = 0
  #failedReads = 0

  constructor(context: FileVerifierContext, { storage, everyMs }: { storage: BackupFiles; everyMs: number }) {
    this.#context = context
    this.#storage = storage
    // Twice per backup, so that none is replaced unchecked.
    this.#intervalMs = getCheckIntervalMs(everyMs / 2)
    this.#checkAtMs = context.clock.monotonicMs() + this.#intervalMs
  }

  /** Starts a check if one is due. The directory must have the backup `expected`, or a later one. */
  poll(expected: WrittenBackup): void {
    const { backupDamage, clock, logger } = this.#context
    if (clock.monotonicMs() < this.#checkAtMs || backupDamage.unrepaired() !== null) return
    this.#checkAtMs = Infinity
    this.#check(expected)
      .then(
        () => (this.#failedReads = 0),
        (error: unknown) => {
          if (clock.isStopped) return
          const reason = error instanceof Error ? error.message : String(error)
          this.#failedReads += 1
          if (this.#failedReads < failedReadsMax)
            logger.warn({ reason }, 'could not verify the newest backup')
          else backupDamage.report(`the newest file in --backup-to can’t be read: ${reason}`, null)
        },
      )
      .finally(() => (this.#checkAtMs = clock.monotonicMs() + this.#intervalMs))
  }

  /** Returns the name of the newest file. If it is older than `expected`, reports that, and returns null. */
  async findExpected(expected: WrittenBackup): Promise<string | null> {
    const file = await this.#storage.findNewest()
    // Neither order is enough. Members' calendars differ after an outage, and the sequence begins again in an
    // emptied directory. A file's date has whole seconds.
    if (file !== null && (file.sequence >= expected.sequence || file.atMs > expected.atMs - 1_000))
      return file.name
    this.#context.backupDamage.report('the newest file is missing from --backup-to', null)
    return null
  }

  async #check(expected: WrittenBackup): Promise<void> {
    const { backupDamage, clock, metrics } = this.#context
    const name = await this.findExpected(expected)
    if (name === null || clock.monotonicMs() < this.#readAtMs) return
    const { isIntact, sizeBytes } = await matchesDigest(this.#storage.read(name))
    metrics.add('backup_verified_bytes_total', sizeBytes)
    this.#readAtMs = clock.monotonicMs() + sizeBytes / readBytesPerMs
    if (!isIntact) backupDamage.report(`${name} fails its checksum`, name)
  }
}
