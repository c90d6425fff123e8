import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Below this event loop load the node is idle, and a GC pause of about 50 ms is harmless. */
const idlePercentMax = 10
/** Consecutive load samples (one per second) that must find the node idle before a GC is forced. */
const idleSamplesMin = 10
/** A GC is forced only if this many load samples found the node busy since the last one, so that garbage exists. */
const busySamplesMin = 3
/** Minimum heap growth since the last forced GC that justifies the pause of another. */
const growthBytesMin = 16 * 1024 * 1024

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
 * Returns a callback that takes the load once per second and forces a GC when the node goes idle. Otherwise V8 keeps the
 * garbage of a busy period for hours, at about 50% more memory.
 */
export function createIdleCollector({ sizeBytes, collect }: Heap): (loadPercent: number) => void {
  let idleSamples = 0
  // Count startup as a busy period, so that its garbage is collected when the node first goes idle.
  let busySamples = busySamplesMin
  let collectedBytes = 0
  return (loadPercent) => {
    const isIdle = loadPercent < idlePercentMax
    idleSamples = isIdle ? idleSamples + 1 : 0
    if (!isIdle) busySamples += 1
    if (idleSamples !== idleSamplesMin || busySamples < busySamplesMin) return
    if (sizeBytes() - collectedBytes < growthBytesMin) return
    collect()
    collectedBytes = sizeBytes()
    busySamples = 0
  }
}
