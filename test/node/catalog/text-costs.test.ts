/** A voter applies a product from the log in time proportional to the product's length. */
import { parseCommand } from '../../../node/state/commands.ts'
import { describe, expect, test } from 'vitest'
import type { CommandBody } from '../../../node/log/commands.ts'
import type { ProductFields, ProductPatch } from '../../../node/catalog/product.ts'
import { typedWords } from '../../../node/catalog/search/terms.ts'
import { titleKey, withoutMarkup } from '../../../node/catalog/words.ts'
import { applying, fields, handle, memoryStores, merge, sku, variant } from '../../worlds/store-world.ts'
import { expectLinear } from '../../worlds/linear.ts'

/** As a voter does it: the entry's text becomes a command, which is applied. */
function applies(bodyOf: (text: string) => CommandBody): (text: string) => void {
  const shop = applying()
  return (text) => {
    const data = JSON.stringify({ v: 1, id: 'x', atMs: 1, body: bodyOf(text) })
    const parsed = parseCommand(JSON.parse(data))
    if (!('command' in parsed)) throw new Error(parsed.reason)
    const { result } = shop.run(parsed.command.body)
    expect(result).toMatchObject({ value: { outcomes: [{ outcome: 'created' }, { outcome: 'updated' }] } })
  }
}

let made = 0

function changing(patch: (text: string) => ProductPatch | ProductFields): (text: string) => void {
  return applies((text) => {
    made += 1
    const base = fields('Lamp', { variants: [variant(`sku-${made}`)] })
    const change = merge(`lamp-${made}`, { ...base, ...patch(text) })
    // Again with another title: the second time there is a difference to tell.
    const again = merge(`lamp-${made}`, { title: 'Another lamp' })
    return { kind: 'catalog.change', changes: [change, again], by: 'test' }
  })
}

describe('applying takes linear time', () => {
  test('for any description', async () => {
    await expectLinear(changing((description) => ({ description })))
  })

  test('for many tags, and for many option names and values', async () => {
    const parts = (text: string): string[] => Array.from(text, (letter, place) => `${letter}${place}`)
    const pieces = ['x']
    await expectLinear(
      changing((text) => ({ tags: parts(text.slice(0, text.length / 400)) })),
      pieces,
    )
    const named = (text: string) =>
      Object.fromEntries(parts(text.slice(0, text.length / 10)).map((name) => [name, name]))
    await expectLinear((text) => {
      const shop = applying()
      const price = { amount: 1, currency: 'USD' }
      const lamp = { title: 'Lamp', variants: [{ sku: sku('a'), options: named(text), price }] }
      expect(shop.change(merge('lamp', lamp)).version).not.toBeUndefined()
    }, pieces)
  })
})

describe('text rules of the catalog take linear time', () => {
  test('text of a description', async () => {
    await expectLinear(withoutMarkup)
  })

  test('sort keys of titles', async () => {
    await expectLinear(titleKey)
  })

  test('what is searched for', async () => {
    await expectLinear(typedWords)
    const { shop } = memoryStores()
    await expectLinear((q) => shop.lists.page({ q, nearest: true, limit: 24, sort: 'relevance' }))
    await expectLinear((text) => shop.products.text(handle(text)))
  })
})
