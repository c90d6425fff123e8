import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { orderRecordSchema } from '#node/shop/orders/order.ts'
import { application } from '#server/modules.ts'

/** The memory that V8 needs to optimize a function grows faster than the function. See `compiledApart`. */
const codeLengthMax = 150_000

/** Returns the length of the function that Zod generates for a schema, or 0 if Zod can't compile it. */
function measureCode(schema: z.ZodType): number {
  try {
    return z.core.compileFn(schema, { debug: true }).code!.length
  } catch (error) {
    if (error instanceof z.core.ZodCompileUnsupportedError) return 0
    throw error
  }
}

describe('compiled schemas', () => {
  it('an order compiles to a small function', () => {
    expect(measureCode(orderRecordSchema)).toBeGreaterThan(0)
    expect(measureCode(orderRecordSchema)).toBeLessThan(codeLengthMax)
  })

  it('no command, result or message compiles to a large function', () => {
    const schemas = [
      ...application.commands.byKind
        .entries()
        .map(([kind, { body, result }]) => ({ kind, parts: [body, result] })),
      ...Object.entries(application.rpcs).map(([kind, { request, response }]) => ({
        kind,
        parts: [request, response],
      })),
      ...Object.values(application.topics).map(({ name, message }) => ({ kind: name, parts: [message] })),
    ]
    const large = schemas.filter(({ parts }) =>
      parts.some((part) => part && measureCode(part) > codeLengthMax),
    )
    expect(large.map(({ kind }) => kind)).toEqual([])
  })
})
