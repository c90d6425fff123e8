// @module-tag isolated

import { range } from 'es-toolkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startTrimming } from '#server/runtime/malloc-trim.ts'
import { systemClock } from '#server/runtime/system.ts'
import { needs } from '#test/harness/requirements.ts'

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
const glibc = { name: 'glibc', isMet: header.glibcVersionRuntime !== undefined, remedy: null }
const ffi = { name: 'node:ffi', isMet: process.getBuiltinModule('node:ffi') !== undefined, remedy: null }

test('memory that was freed between blocks in use goes back to the system', needs(glibc, ffi), () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  startTrimming(systemClock())
  const blocks = range(2_000).map(() => new Uint8Array(50_000).fill(1))
  // Free 90 MB. `transfer` frees a buffer at once, without a garbage collection.
  for (const [at, block] of blocks.entries()) if (at % 10 !== 9) block.buffer.transfer(0)
  const beforeBytes = process.memoryUsage.rss()
  vi.advanceTimersToNextTimer()
  expect(beforeBytes - process.memoryUsage.rss()).toBeGreaterThan(50e6)
  expect(blocks.at(-1)!.at(-1)).toBe(1)
})
