/**
 * The control: a process that only reads random pages of the file in its argument, past the page cache. Its
 * turns show how long the disk alone can block a node. It ends with its standard input.
 */

import { randomInt } from 'node:crypto'
import { constants, fstatSync, openSync, readSync } from 'node:fs'
import { startProbe } from './probe.ts'
import { controlName } from './samples.ts'

const pageSizeBytes = 4_096
/** One cart and its home assignment are on up to this many pages. */
const pagesPerTurn = 5
const intervalMs = 100

const file = openSync(process.argv[2]!, constants.O_RDONLY | constants.O_DIRECT)
const pageCount = Math.floor(fstatSync(file).size / pageSizeBytes)
// `O_DIRECT` needs aligned memory, and V8 gives a resizable buffer whole pages.
const page = new Uint8Array(new ArrayBuffer(pageSizeBytes, { maxByteLength: pageSizeBytes }))

startProbe(controlName)
setInterval(() => {
  for (let count = 0; count < pagesPerTurn; count += 1)
    readSync(file, page, 0, pageSizeBytes, randomInt(pageCount) * pageSizeBytes)
}, intervalMs).unref()
process.stdin.resume()
