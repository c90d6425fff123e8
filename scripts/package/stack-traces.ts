/**
 * Makes stack traces in the bundle show the original source files and lines. Every thread imports this module
 * first. `--enable-source-maps` would load all source maps at startup, whereas this module reads a chunk's
 * line table only when a stack trace needs it.
 */

import { readFileSync } from 'node:fs'

/** The content of `CHUNK.js.lines`. Lines and columns count from 1. */
export type LineTable = {
  readonly sources: readonly string[]
  /**
   * For each line of the chunk, its segments as `column,index in sources,source line`, separated by spaces.
   */
  readonly lines: readonly string[]
}

/**
 * The loaded line tables. The references are weak, so that the tables loaded for an occasional error can be
 * garbage collected.
 */
const tables = new Map<string, WeakRef<LineTable>>()

function loadTable(url: string): LineTable | null {
  try {
    const table =
      tables.get(url)?.deref() ?? (JSON.parse(readFileSync(new URL(`${url}.lines`), 'utf8')) as LineTable)
    tables.set(url, new WeakRef(table))
    return table
  } catch {
    // The file is not a bundle chunk, or the process is out of file descriptors. The stack frame then keeps
    // its position in the bundle.
    return null
  }
}

function toSourcePosition(position: string, url: string, line: string, column: string): string {
  const table = loadTable(url)
  const segments = table?.lines[Number(line) - 1]?.split(' ').map((text) => text.split(',').map(Number))
  const [, source, sourceLine] = segments?.findLast(([start = 0]) => start <= Number(column)) ?? []
  return source === undefined ? position : `${table?.sources[source]}:${sourceLine}`
}

const formatStack = Error.prepareStackTrace.bind(Error)
// Rewrite only the stack frames and not the message, which may contain a client's input that looks like a
// frame.
Error.prepareStackTrace = (error, frames) =>
  [
    formatStack(error, []),
    ...frames.map((frame: { toString(): string }) =>
      frame.toString().replace(/(file:\/\/\S+\.js):(\d+):(\d+)/, toSourcePosition),
    ),
  ].join('\n    at ')
