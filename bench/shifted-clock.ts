/** Preloaded into a node: sets its wall clock ahead by the milliseconds in the file `BENCH_CLOCK_FILE`. */

import { readFileSync } from 'node:fs'

const pollIntervalMs = 100
const readOffsetMs = (): number => Number(readFileSync(process.env['BENCH_CLOCK_FILE']!, 'utf8'))
const now = Date.now.bind(Date)

let offsetMs = readOffsetMs()
setInterval(() => (offsetMs = readOffsetMs()), pollIntervalMs).unref()
Date.now = () => now() + offsetMs
