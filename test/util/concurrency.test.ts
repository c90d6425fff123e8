import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { mapConcurrently } from '#util/concurrency.ts'

/** Maps two items at a time. An item is the number of event loop iterations that it takes, and 0 fails. */
async function map(items: readonly number[]) {
  const steps: string[] = []
  const outcome = await mapConcurrently(items, 2, async (item) => {
    steps.push(`start ${item}`)
    if (item === 0) throw new Error('failed')
    for (let turn = 0; turn < item; turn += 1) await nextTurn()
    steps.push(`end ${item}`)
    return -item
  }).catch(String)
  return { outcome, steps }
}

test('mapConcurrently starts an item whenever another has ended, and returns the results in the order of the items', async () => {
  expect(await map([9, 1, 2])).toEqual({
    outcome: [-9, -1, -2],
    steps: ['start 9', 'start 1', 'end 1', 'start 2', 'end 2', 'end 9'],
  })
})

test('after a failure, mapConcurrently starts no further item, and throws once the running items have ended', async () => {
  expect(await map([3, 0, 1])).toEqual({ outcome: 'Error: failed', steps: ['start 3', 'start 0', 'end 3'] })
})
