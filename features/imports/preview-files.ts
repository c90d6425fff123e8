/** How many uploaded files a node retains on disk after their import preview (dry run). */
export const previewFilesMax = 4
/** How long a node retains an uploaded file after its import preview (dry run). */
const previewFileRetentionMs = 30 * 60_000

/** Retains the files of import previews for a limited time, so that confirming needs no second upload. */
export function createPreviewFiles<File extends { readonly drop: () => Promise<void> }>() {
  /** The retained files by the id of their preview job, oldest first. */
  const entries = new Map<string, { readonly file: File; readonly timer: NodeJS.Timeout }>()
  const drop = async (preview: string): Promise<void> => await take(preview)?.drop()

  function add(preview: string, file: File): void {
    const timer = setTimeout(() => void drop(preview), previewFileRetentionMs).unref()
    entries.set(preview, { file, timer })
    if (entries.size > previewFilesMax) void drop(entries.keys().next().value!)
  }

  /** Removes a file and transfers its ownership to the caller. */
  function take(preview: string): File | undefined {
    const { file, timer } = entries.get(preview) ?? {}
    clearTimeout(timer)
    entries.delete(preview)
    return file
  }

  return { add, take, stop: () => Promise.all([...entries.keys()].map(drop)) }
}
