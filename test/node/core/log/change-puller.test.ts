/** A node that has missed many changes catches up without blocking its event loop. */

import { expect, test } from 'vitest'
import { ChangePuller } from '#node/core/log/change-puller.ts'
import { systemClock } from '#server/runtime/system.ts'

type Context = ConstructorParameters<typeof ChangePuller>[0]

test('the change puller yields to the event loop between pages that it reads from the local database', async () => {
  let turn = 0
  const turns: number[] = []
  const feed = new ChangePuller({ clock: systemClock() } as Context, {
    kind: 'notices',
    watermark: () => turns.length,
    localPage: (afterIndex) => ({ throughIndex: afterIndex + 1 }),
    fetchPage: () => Promise.reject(new Error('no peer is needed')),
    storePage: async () => {
      turns.push(turn)
      setImmediate(() => (turn += 1))
    },
  })
  feed.pullThrough(3)
  await expect.poll(() => turns).toEqual([0, 1, 2])
})
