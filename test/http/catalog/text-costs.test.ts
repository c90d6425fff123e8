/** A node handles incoming texts in time proportional to their length, even when it refuses them. */
import { html } from 'hono/html'
import { describe, expect, test } from 'vitest'
import type { Product } from '../../../node/catalog/product.ts'
import { staffName } from '../../../http/guard/staff.ts'
import { headerText, productText } from '../../../http/office/imports/csv/export.ts'
import { parsePrice } from '../../../http/kit/price.ts'
import type { Rows } from '../../../http/office/imports/csv/products.ts'
import { productsOf } from '../../../http/office/imports/csv/products.ts'
import { readCsv } from '../../../http/office/imports/csv/records.ts'
import { check, checkQuery, parseJson } from '../../../http/kit/input.ts'
import { safeDescription } from '../../../http/page/format.ts'
import { imageUrl } from '../../../http/page/picture.ts'
import {
  accountBody,
  adminOrdersQuery,
  orderBody,
  productLine,
  productPatchBody,
  productsQuery,
} from '../../../http/kit/schemas.ts'
import { linesOf } from '../../../http/office/imports/spool.ts'
import { expectLinear } from '../../worlds/linear.ts'
import { product } from '../../worlds/store-world.ts'

/** A refusal is an answer like any other here. */
function maybe(work: () => unknown): void {
  try {
    work()
  } catch {
    // It said no, in its time.
  }
}

function rowsInMemory(): Rows {
  const lines: string[] = []
  return {
    appendLine: (text) => Promise.resolve(void lines.push(text)),
    // eslint-disable-next-line @typescript-eslint/require-await
    async *lines() {
      yield* lines
    },
  }
}

async function* chunksOf(text: string, size = 4_096): AsyncGenerator<Buffer> {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size))
}

async function readProducts(csv: string): Promise<void> {
  const shop = { currency: 'USD', digits: 2, current: () => null }
  const file = await readCsv(chunksOf(csv))
  for await (const _ of productsOf(file, rowsInMemory(), shop, () => undefined));
}

describe('linear time', () => {
  test('for a description on a page', async () => {
    await expectLinear(safeDescription)
    await expectLinear((text) => imageUrl(null, text))
  })

  test('because what nests without end is shown as the text that it is', async () => {
    const page = async (description: string): Promise<string> =>
      (await html`${safeDescription(description)}`).toString()
    const deep = '<b>'.repeat(5_000)
    expect(await page('<b>'.repeat(500))).toMatch(/^<b>/)
    expect(await page(deep)).toBe(deep.replaceAll('<', '&lt;').replaceAll('>', '&gt;'))
    const list = '<ul><li>one<li><b>two</b><br></ul>'.repeat(2_000)
    expect(await page(list)).toContain('<li>one</li><li><b>two</b><br /></li></ul>')
  })

  test('for each column of an imported file', async () => {
    const head = headerText(1).trim()
    const width = head.split(',').length
    for (let column = 0; column < width; column += 1)
      await expectLinear(
        async (text) => {
          const row = Array.from({ length: width }, (_, index) => (index === column ? text : 'x'))
          const quoted = row.map((field) => `"${field.replaceAll('"', '""')}"`).join(',')
          await readProducts(`${head}\n${quoted}\n`)
        },
        [' ', ',', ', ', '<a', 'a', '""', '\r', '\u0316\u0301'],
      )
  })

  test('for a file that is no table, and for one endless line', async () => {
    await expectLinear(
      async (text) => {
        await readProducts(`Handle,Title\n${text}`).catch(() => undefined)
      },
      ['<a', ' ', ',', '"', '""', 'a', 'a,b\n'],
    )
    await expectLinear(
      async (text) => {
        for await (const _ of linesOf(chunksOf(text, 1_024), 'the file', 1e9));
      },
      ['a', '\n'],
    )
  })

  test('for a product as JSON, and written as CSV', async () => {
    await expectLinear((text) => {
      const body = JSON.stringify({
        handle: text,
        title: text,
        description: text,
        tags: [text],
        vendor: text,
      })
      maybe(() => check(productLine, parseJson(body, 'the line'), 'line'))
      maybe(() => check(productPatchBody, parseJson(body, 'the line'), 'line'))
    })
    await expectLinear((text) => productText(product('lamp', 1, { description: text } as Product), 1, 2))
  })

  test('for what shoppers and administrators type', async () => {
    await expectLinear((text) => {
      const contact = { name: text, email: text, address: text }
      maybe(() => check(orderBody, { hash: text }, 'body'))
      maybe(() => check(orderBody, { hash: '*', note: text }, 'body'))
      maybe(() => check(orderBody, { hash: '*', contact }, 'body'))
      maybe(() => check(accountBody, { email: `a@${text}.org`, password: text, name: text }, 'body'))
      maybe(() => check(accountBody, { email: `${text}@b.org`, password: text }, 'body'))
      maybe(() => checkQuery({ q: text, category: text, cursor: text }, productsQuery))
      maybe(() => checkQuery({ from: text, to: text, number: text }, adminOrdersQuery))
      maybe(() => parsePrice(text, 2))
      maybe(() => staffName(text))
    })
  })
})
