import { Context } from 'hono'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ResponseFactory, formatPages } from '#http/core/routes/responses.ts'
import type { NodeApi } from '#node/api.ts'

const responses = new ResponseFactory({ self: { node: 'n1' }, catalog: { version: () => 1 } } as NodeApi)
const numbers = Array.from({ length: 60 }, (_, number) => number)

function respondWithFile(work: () => void): Response {
  const page = { items: numbers, next: null }
  const format = (number: number): string => {
    work()
    return `${number}\n`
  }
  const texts = formatPages(page, () => Promise.resolve(page), format)
  return responses.file(new Context(new Request('http://shop.example')), 'numbers', 'csv', texts)
}

function respondWithList(work: () => void): Response {
  const items = numbers.map((number) => ({
    toJSON: () => {
      work()
      return number
    },
  }))
  return responses.jsonList({ items }, 'items')
}

test.for([
  ['files', respondWithFile, `${numbers.join('\n')}\n`],
  ['lists', respondWithList, JSON.stringify({ items: numbers })],
] as const)(
  'eight concurrently streamed %s with slow items block the event loop for at most one item each',
  async ([, respond, expected]) => {
    const itemMs = 4
    let nowMs = 0
    const now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
    const ticksMs = [0]
    const startTick = (): void => {
      ticksMs.push(0)
      ticker = setImmediate(startTick)
    }
    let ticker = setImmediate(startTick)
    onTestFinished(() => {
      clearImmediate(ticker)
      now.mockRestore()
    })
    const work = (): void => {
      nowMs += itemMs
      ticksMs[ticksMs.length - 1]! += itemMs
    }
    const texts = await Promise.all(Array.from({ length: 8 }, () => respond(work).text()))
    expect(new Set(texts)).toEqual(new Set([expected]))
    // In the first tick, each response may format one item before it sees that the time is up.
    expect(Math.max(...ticksMs)).toBeLessThanOrEqual(8 * itemMs)
  },
)
