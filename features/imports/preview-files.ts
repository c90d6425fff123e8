/** How many uploaded files a node retains on disk after their import preview (dry run). */
export const previewFilesMax = 4
/** How long a node retains an uploaded file after its import preview (dry run). */
const previewFileRetentionMs = 30 * 60_000

type Droppable = { readonly drop: () => Promise<void> }

/** Retains the files of import previews for a limited time, so that confirming needs no second upload. */
export class PreviewFiles<File extends Droppable> {
  /** The retained files by the id of their preview job, oldest first. */
  readonly #entries = new Map<string, { readonly file: File; readonly timer: NodeJS.Timeout }>()

  add(preview: string, file: File): void {
    const timer = setTimeout(() => void this.take(preview)?.drop(), previewFileRetentionMs).unref()
    this.#entries.set(preview, { file, timer })
    const [oldest] = this.#entries.keys()
    if (this.#entries.size > previewFilesMax && oldest !== undefined) void this.take(oldest)?.drop()
  }

  /** Removes a file and transfers its ownership to the caller. Returns null if there is none. */
  take(preview: string): File | null {
    const entry = this.#entries.get(preview)
    if (entry === undefined) return null
    clearTimeout(entry.timer)
    this.#entries.delete(preview)
    return entry.file
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#entries.keys()].map(async (preview) => await this.take(preview)?.drop()))
  }
}
