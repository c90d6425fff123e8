// The entry point of the nodes: the bundle that `BENCH_BUNDLE` names, with clocks that can skip ahead. It is
// JavaScript, because loading TypeScript would add to a node's memory and to the time of its start.

import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** A shorter timer is left alone: it soon fires anyway, and most are the timeouts of requests in progress. */
const skippedDelayMsMin = 50_000

const directory = process.env.BENCH_CLOCKS
const readSkippedMs = () => Number(readFileSync(join(directory, 'skipped-ms'), 'utf8'))
let skippedMs = readSkippedMs()

for (const clock of [Date, performance]) {
  const readNowMs = clock.now.bind(clock)
  clock.now = () => readNowMs() + skippedMs
}

const { setTimeout: setRealTimeout, clearTimeout: clearRealTimeout } = globalThis
const longTimers = new Map()

globalThis.clearTimeout = (timeout) => {
  longTimers.delete(timeout)
  clearRealTimeout(timeout)
}

globalThis.setTimeout = (callback, delayMs, ...args) => {
  if (!(delayMs >= skippedDelayMsMin)) return setRealTimeout(callback, delayMs, ...args)
  const fire = () => {
    clearTimeout(timeout)
    callback(...args)
  }
  const timeout = setRealTimeout(fire, delayMs)
  longTimers.set(timeout, { dueMs: performance.now() + delayMs, fire })
  return timeout
}

process.on('SIGUSR2', () => {
  skippedMs = readSkippedMs()
  for (const { dueMs, fire } of longTimers.values()) if (dueMs <= performance.now()) fire()
})

process.on('SIGURG', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  setFlagsFromString('--no-expose-gc')
  collect()
  // The second collection frees what the finalizers of the first have released.
  await setImmediate()
  collect()
  const { heapUsed, external } = process.memoryUsage()
  writeFileSync(join(directory, 'heap.new'), String(heapUsed + external))
  renameSync(join(directory, 'heap.new'), join(directory, 'heap-bytes'))
})

await import(process.env.BENCH_BUNDLE)
