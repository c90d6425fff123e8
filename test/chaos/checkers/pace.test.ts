import { expect, test } from 'vitest'
import { Pace, slowdownMax } from '#test/chaos/workload/pace.ts'

/**
 * Returns the pace after 200 polls of nodes that wait for a core below a slowdown, and how often they did.
 */
function runOn(neededSlowdown: number, isPaced = true) {
  const pace = new Pace({ isPaced, isOver: () => false })
  let starvedPolls = 0
  for (let poll = 0; poll < 200; poll += 1) {
    const isStarved = pace.slowdown < neededSlowdown
    starvedPolls += Number(isStarved)
    pace.adapt(isStarved)
  }
  return { slowdown: pace.slowdown, starvedPolls }
}

test('paced clients slow down as much as a busy machine requires, up to a maximum', () => {
  expect(runOn(0).slowdown).toBe(1)
  expect(runOn(Infinity).slowdown).toBe(slowdownMax)
  expect(runOn(Infinity, false).slowdown).toBe(1)
  const { slowdown, starvedPolls } = runOn(5)
  expect(Math.abs(slowdown - 5)).toBeLessThan(1.5)
  expect(starvedPolls).toBeLessThan(50)
})
