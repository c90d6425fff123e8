import { expect, test } from 'vitest'
import { z } from 'zod'
import { MessageFields, fields, withFields } from '#node/core/cluster/fields.ts'

const ping = z.object({ from: z.string() })
const pong = z.object({})
const color = fields(ping, { color: z.string() })

test('a module’s extra fields extend only the message that they were declared for, and duplicate field names are rejected', () => {
  expect(withFields(ping, [color]).parse({ from: 'a', color: 'red' })).toEqual({ from: 'a', color: 'red' })
  expect(withFields(ping, [color]).safeParse({ from: 'a' }).success).toBe(false)
  expect(withFields(pong, [color])).toBe(pong)
  expect(() => withFields(ping, [color, color])).toThrow('color is defined twice')
  expect(() => withFields(ping, [fields(ping, { from: z.int() })])).toThrow('from is defined twice')
})

test('a module supplies the values of its extra message fields, and can refuse a received message by their values', () => {
  const messages = new MessageFields([color])
  messages.provide(
    color,
    () => ({ color: 'red' }),
    (received) => (received.color === 'red' ? null : 'not red'),
  )
  expect(messages.collect(ping)).toEqual({ color: 'red' })
  expect(messages.collect(pong)).toEqual({})
  expect(messages.check(ping, { color: 'red' })).toBeNull()
  expect(messages.check(ping, { color: 'blue' })).toBe('not red')
  expect(() => messages.provide(fields(ping, { size: z.int() }), () => ({ size: 1 }))).toThrow(
    'no module lists',
  )
})
