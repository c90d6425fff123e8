import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Below this event loop load the node is idle, and a GC pause of about 50 ms is harmless. */
const idlePercentMax = 10
/** Consecutive load samples (one per second) that must find the node idle before a GC is forced. */
const idleSamplesMin = 10
/**
 * After this many busy load samples, V8 has optimized code that is worth keeping, and that a forced GC would
 * discard.
 */
const busySamplesMin = 3
/**
 * The heap growth since the last forced GC that justifies another, despite the loss of optimized code.
 * Serving shoppers stays below it; an import does not.
 */
const growthBytesMin = 256 * 1024 * 1024

/** Measures and garbage-collects a heap. */
export type Heap = { readonly sizeBytes: () => number; readonly collect: () => void }

/** Returns this process's heap. V8 exposes `gc` only to contexts created after the flag is set. */
export function processHeap(): Heap {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  // Restore the flag, because Node's compile cache is valid only with identical V8 flags.
  setFlagsFromString('--no-expose-gc')
  return { sizeBytes: () => getHeapStatistics().total_heap_size, collect }
}

/**
 * Returns a callback that takes the load once per second, and forces a GC when the node goes idle with a lot
 * of garbage or right after startup. It does so no more often, because a forced GC discards optimized code
 * (see README.md).
 */
export function createIdleCollector({ sizeBytes, collect }: Heap): (loadPercent: number) => void {
  let idleSamples = 0
  let busySamples = 0
  let collectedBytes = 0
  return (loadPercent) => {
    const isIdle = loadPercent < idlePercentMax
    idleSamples = isIdle ? idleSamples + 1 : 0
    if (!isIdle) busySamples += 1
    if (idleSamples !== idleSamplesMin) return
    const isJustStarted = collectedBytes === 0 && busySamples < busySamplesMin
    if (!isJustStarted && sizeBytes() - collectedBytes < growthBytesMin) return
    collect()
    collectedBytes = sizeBytes()
  }
}
