import { expect, test } from 'vitest'
import { SlownessVerdict, type Check, type Delays } from '#node/core/cluster/latency/verdict.ts'

function toCheck(delays: Partial<Delays>, peerDelaysMs = [5, 5], isBusy = false): Check {
  return { delays: { disk: 2, cpu: 1, network: 1, ...delays }, peerDelaysMs, isBusy }
}

/** Returns each second's verdict. */
function judge(seconds: number, getCheck: (second: number, isSlow: boolean) => Check) {
  const verdict = new SlownessVerdict()
  let isSlow = false
  return Array.from({ length: seconds }, (_, second) => {
    const cause = verdict.update(getCheck(second, isSlow), 1_000 * second)
    isSlow = cause !== null
    return cause
  })
}

test.for([
  ['a slow disk', toCheck({ disk: 3_000 }), 'disk'],
  ['a slow disk on a busy node', toCheck({ disk: 3_000, cpu: 100 }, [90, 90], true), 'disk'],
  ['two slow disks of three', toCheck({ disk: 3_000 }, [3_000, 5]), 'disk'],
  ['a starved event loop', toCheck({ cpu: 300, disk: 600, network: 600 }), 'cpu'],
  ['the only busy node', toCheck({ cpu: 300, disk: 600, network: 600 }, [5, 5], true), null],
  ['a sale that slows all disks', toCheck({ disk: 900 }, [300, 400]), null],
  ['busy voters beside an idle node', toCheck({ disk: 900 }, [800, 900, 5]), null],
  ['a disk that is only slower', toCheck({ disk: 100 }, [1, 1]), null],
  ['a single node', toCheck({ disk: 3_000 }, []), null],
] as const)('the slowness check finds the right cause, or none, for %s', ([, check, cause]) => {
  expect(judge(60, () => check).at(-1)).toBe(cause)
})

test('a node whose disk is slow for only a few seconds each minute is not marked as slow', () => {
  const verdicts = judge(600, (second) => toCheck({ disk: second % 60 < 8 ? 5_000 : 2 }))
  expect(new Set(verdicts)).toEqual(new Set([null]))
})

test('a disk that stalls for a third of the time is marked as slow, unless the peers’ disks stall too', () => {
  const stallMs = (second: number): number => (second % 12 < 4 ? 3_000 : 2)
  const alone = judge(600, (second) => toCheck({ disk: stallMs(second) }))
  expect(new Set(alone.slice(60))).toEqual(new Set(['disk']))
  const inTurn = judge(600, (second) =>
    toCheck({ disk: stallMs(second) }, [stallMs(second + 4), stallMs(second + 8)]),
  )
  expect(new Set(inTurn)).toEqual(new Set([null]))
})

test('a slow node whose delay hovers around the threshold stays marked as slow, and does not flap', () => {
  const verdicts = judge(600, (second) => toCheck({ disk: second % 60 < 30 ? 200 : 120 }))
  expect(new Set(verdicts.slice(10))).toEqual(new Set(['disk']))
})

test('a node that becomes slow whenever it serves shoppers is kept out of service for longer each time', () => {
  const verdicts = judge(3_600, (_second, isSlow) => toCheck({ disk: isSlow ? 2 : 3_000 }))
  const inService = verdicts.filter((cause) => cause === null).length
  expect(inService).toBeGreaterThan(50)
  expect(inService).toBeLessThan(150)
})
