/** A node that has missed many notices catches up without blocking its event loop. */
import { expect, test } from 'vitest'
import { NoticeFeed } from '../../../node/log/notices.ts'

type Context = ConstructorParameters<typeof NoticeFeed>[0]

test('each page from the own rows is stored in a turn of its own', async () => {
  let turn = 0
  const defer = (callback: () => void): void =>
    void setImmediate(() => {
      turn += 1
      callback()
    })
  const turns: number[] = []
  const feed = new NoticeFeed({ clock: { defer, isStopped: false } } as Context, {
    title: 'notices',
    watermark: () => turns.length,
    ownPage: (afterIndex) => ({ throughIndex: afterIndex + 1 }),
    ask: () => Promise.reject(new Error('no peer is needed')),
    take: async () => void turns.push(turn),
  })
  feed.heardOf(3)
  await expect.poll(() => turns).toEqual([0, 1, 2])
})
