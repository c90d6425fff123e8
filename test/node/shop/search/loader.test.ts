import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ProductLoader } from '#node/shop/search/loader.ts'

/** Loads a product whose columns take `stepMs`, and returns the tick in which its texts are indexed. */
async function findIndexingTick(stepMs: number): Promise<number | null> {
  let nowMs = 0
  let tick = 0
  let indexedAt: number | null = null
  const deferred: (() => void)[] = []
  const clock = {
    monotonicMs: () => nowMs,
    defer: (run: () => void) => deferred.push(run),
    timer: () => () => {},
  }
  const durations = [stepMs]
  const lists = {
    prepare() {
      nowMs += durations.pop() ?? 0
      return false
    },
  }
  const index = {
    prepare() {
      indexedAt ??= tick
      return false
    },
  }
  void new ProductLoader(clock as never, console as never, lists as never, index as never, {}).load()
  while (deferred.length > 0) {
    tick += 1
    for (const run of deferred.splice(0)) run()
    await setImmediate()
  }
  return indexedAt
}

test('a changed product is loaded at once, unless it is so large that timers must fire in between', async () => {
  expect(await findIndexingTick(1)).toBe(0)
  expect(await findIndexingTick(100)).toBe(2)
})
