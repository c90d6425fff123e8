/** Returns the memory that glibc's allocator holds free to the operating system. */

import type { Clock } from '#util/clock.ts'
import { every } from '#util/timing.ts'

/** A page that was returned costs a page fault when it is used again, so the interval is not shorter. */
const trimIntervalMs = 10_000

/** Returns glibc's `malloc_trim`, or null if the system has another C library, or Node.js lacks `node:ffi`. */
function loadTrim(): (() => void) | null {
  try {
    const { functions } = process.getBuiltinModule('node:ffi').dlopen('libc.so.6', {
      malloc_trim: { arguments: ['u64'], return: 'i32' },
    })
    return () => void functions.malloc_trim(0n)
  } catch {
    return null
  }
}

/**
 * Regularly returns free memory. By itself, glibc returns only the free end of its heap, so one block that is
 * still in use keeps all that V8's optimizer or an import has freed below that block.
 */
export function startTrimming(clock: Clock): void {
  const trim = loadTrim()
  if (trim !== null) every(clock, trimIntervalMs, trim)
}
