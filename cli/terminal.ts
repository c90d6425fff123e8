/** Terminal output. Results go to stdout, progress to stderr. */

import type { Writable } from 'node:stream'

let hasErrorHandler = false

/**
 * Returns stdout, set up to exit the process on a write error. A running server must not call this, because a
 * closed log pipe would then stop it.
 */
export function standardOutput(): Writable {
  if (!hasErrorHandler) {
    hasErrorHandler = true
    // EPIPE is normal in a pipeline such as `souk events | head`.
    process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1))
  }
  return process.stdout
}

/** Writes a line to stdout. */
export function print(text: string): void {
  standardOutput().write(`${text}\n`)
}

/**
 * A progress line on stderr that is updated in place. Prints nothing unless stderr is a terminal. Declare it
 * with `using`.
 */
export class Progress {
  #shown = ''

  show(text: string): void {
    if (!process.stderr.isTTY || text === this.#shown) return
    this.#shown = text
    process.stderr.write(`\r\u001b[K${text.slice(0, process.stderr.columns - 1)}`)
  }

  /** Erases the line. */
  [Symbol.dispose](): void {
    if (this.#shown !== '') process.stderr.write('\r\u001b[K')
  }
}

/** Formats rows as a table with left-aligned columns. */
export function formatTable(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)))
  const pad = (cell: string, column: number): string => cell.padEnd(widths[column] ?? 0)
  return rows.map((row) => row.map(pad).join('  ').trimEnd()).join('\n')
}

/** Formats a size in decimal units, such as `12.3 MB`. */
export function formatSize(sizeBytes: number): string {
  if (sizeBytes < 1_000) return `${sizeBytes} B`
  const units = ['kB', 'MB', 'GB', 'TB']
  const power = Math.min(units.length, Math.floor(Math.log10(sizeBytes) / 3))
  return `${(sizeBytes / 1_000 ** power).toFixed(1)} ${units[power - 1]}`
}

/** Prints a line on standard error, which keeps standard output for the result. */
export function printError(text: string): void {
  process.stderr.write(`${text}\n`)
}
