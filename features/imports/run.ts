/** What the steps of an import share. */

import type { ByteSource } from '#http/core/csv/encoding.ts'
import type { Sending } from './batches.ts'
import type { Importer, ImportTask } from './jobs.ts'
import type { Questions } from './questions.ts'
import type { ColumnChoice, ImportReport } from './schemas.ts'

/** What the newest preview of a retained file leaves for its confirmation. */
export type Preview = {
  /** Owns the spools that `confirm` needs. */
  readonly spools: AsyncDisposableStack
  /** For a list: a checksum of what the shop had for each line. */
  readonly seen: number[]
  /** The version of each translation that the shop had, by its locale and its id. */
  readonly versions: Map<string, string>
  /** For products: imports what the preview showed. */
  confirm?: (run: Run) => Promise<ImportReport>
}

/** One run of an import: a preview, or the import itself. */
export type Run = Sending &
  Importer & {
    readonly file: ByteSource
    readonly choice: ColumnChoice
    /** If the file lists some variants of a product, the product's other variants are deleted. */
    readonly deletesVariants: boolean
    /** The values of Souk's own export apply even if they were not edited. The stock is an exception. */
    readonly restores: boolean
    /** Tells this file, read in this way, from others. */
    readonly fileStamp: string
    readonly questions: Questions
    /** A retained preview fills this, and its confirmation reads it. */
    readonly preview: Preview | undefined
    readonly onProgress: Parameters<ImportTask['run']>[0]
  }

/** Reports the counts so far. `read` counts the products or lines, and is final if the file `isRead`. */
export function reportCounts({ tally, onProgress }: Run, read: number, isRead: boolean): void {
  onProgress({ ...tally.counts, state: isRead ? 'changing' : 'reading', read, products: isRead ? read : 0 })
}
