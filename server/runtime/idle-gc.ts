import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Below this event loop load the node is idle, and a GC pause of about 50 ms is harmless. */
const idlePercentMax = 10
/** Consecutive load samples (one per second) that must find the node idle before a GC is forced. */
const idleSamplesMin = 10
/**
 * Once the node has been busy for this many load samples, V8 has optimized code that a forced GC would
 * discard. The GC after startup is then skipped.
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
 * Returns a callback that must be given the event loop's load once per second. It forces a GC when the node
 * becomes idle right after startup, or becomes idle with a lot of garbage. It doesn't force one at every idle
 * period, because a forced GC discards optimized code (see README.md).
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
