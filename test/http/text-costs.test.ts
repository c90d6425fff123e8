/**
 * Guards against ReDoS and other superlinear parsing: all input, valid or not, is processed in linear time.
 */

import { html } from 'hono/html'
import { describe, expect, test } from 'vitest'
import { ImportTally } from '#features/imports/batches.ts'
import { formatCsvHeader, formatCsvProduct } from '#features/imports/csv/export.ts'
import { readCsvProducts, type RowSpool } from '#features/imports/csv/products.ts'
import { applyChoice, knownTitles } from '#features/imports/kinds.ts'
import { productLine } from '#features/imports/read.ts'
import { readLines } from '#features/imports/spool.ts'
import { parseStaffName } from '#http/core/auth/roles.ts'
import { openTable } from '#http/core/csv/open.ts'
import { check, checkQuery, parseJson } from '#http/core/routes/input.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { findUnsupportedMarkup } from '#http/core/ui/description/unsupported.ts'
import { slugify } from '#http/core/ui/format.ts'
import { imageUrl } from '#http/core/ui/image.ts'
import { markdownToHtml } from '#http/core/ui/markdown.ts'
import { parseNumeral } from '#http/core/values/numbers.ts'
import { toPlainText } from '#http/core/values/plain-text.ts'
import { findTitleUnit } from '#http/core/values/units.ts'
import { accountBody } from '#http/shop/accounts/schemas.ts'
import { findRegion } from '#http/shop/addresses/regions.ts'
import { productPatchBody, productsQuery } from '#http/shop/catalog/schemas.ts'
import { splitTracking } from '#http/shop/orders/carriers.ts'
import { adminOrdersQuery } from '#http/shop/orders/filters.ts'
import { orderBody } from '#http/shop/orders/schemas.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { normalizeCode } from '#node/shop/discounts/discount.ts'
import { expectLinear } from '#test/fixtures/linear.ts'
import { product } from '#test/fixtures/stores.ts'
import { toStoredEmail } from '#util/email.ts'

/** Runs `work` and ignores a rejection; only the time matters here. */
function ignoreRejection(work: () => unknown): void {
  try {
    work()
  } catch {
    // Rejecting the input is fine.
  }
}

const layout = {
  audience: 'staff',
  cluster: null,
  options: 1,
  attributes: new Map<string, number>(),
} as const

function rowsInMemory(): RowSpool {
  const lines: string[] = []
  return {
    appendLine: (text) => Promise.resolve(void lines.push(text)),
    // eslint-disable-next-line @typescript-eslint/require-await
    async *lines() {
      yield* lines
    },
  }
}

async function* toChunks(text: string, size = 4_096): AsyncGenerator<Buffer> {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size))
}

async function readProducts(csv: string): Promise<void> {
  const options = {
    currency: { code: 'USD', digits: 2 },
    current: () => null,
    findBySku: () => [],
    locale: 'en',
    timeZone: 'UTC',
    taxClasses: [],
    nowMs: 0,
    deletesVariants: false,
    restores: false,
    cluster: null,
    formerClusters: [],
    isChosen: false,
  }
  const file = await openTable(() => toChunks(csv), { titles: knownTitles })
  const { header, columns } = applyChoice(file.header, {})
  for await (const _ of readCsvProducts(
    { ...file, header },
    rowsInMemory(),
    { ...options, kind: columns.kind, keepsShop: () => false },
    new ImportTally(0),
  ));
}

describe('linear time', () => {
  test('splitting tracking numbers takes linear time', async () => {
    await expectLinear(splitTracking, ['http://a', 'http://a,', ', ', ' '])
  })

  test('converting Markdown takes linear time', async () => {
    await expectLinear(markdownToHtml, ['a ', '*a* ', '[a](/b) ', '| a ', 'www.', 'www.a ', 'a@b.example '])
  })

  test('rendering a product description takes linear time', async () => {
    await expectLinear(safeDescription)
    await expectLinear(imageUrl)
    await expectLinear((text) => [plainText(text), findUnsupportedMarkup(`<img>${text}`)])
    await expectLinear(
      (text) =>
        safeDescription(`<img style="${text}" class="${text}" srcset="x${text}x"><embed src="//${text}">`),
      [' ', ';', ':', 'a', '1', ',', '/', 'align-'],
    )
  })

  test('rendering deeply nested markup, which is shown as plain text, takes linear time', async () => {
    const page = async (description: string): Promise<string> =>
      (await html`${safeDescription(description)}`).toString()
    const deep = '<b>'.repeat(5_000)
    expect(await page('<b>'.repeat(500))).toMatch(/^<b>/)
    expect(await page(deep)).toBe(deep.replaceAll('<', '&lt;').replaceAll('>', '&gt;'))
    const list = '<ul><li>one<li><b>two</b><br></ul>'.repeat(2_000)
    expect(await page(list)).toContain('<li>one</li><li><b>two</b><br /></li></ul>')
  })

  const wooHeader =
    'Name,Type,SKU,Description,Regular price,Categories,Tags,Images,Attribute 1 name,Attribute 1 value(s)'
  const valid: { [title: string]: string } = {
    'Variant Price': '1',
    'Regular price': '1',
    Published: 'TRUE',
    Status: 'active',
  }
  test.each([
    ['Shopify', formatCsvHeader(layout).trim(), []],
    ['WooCommerce', wooHeader, ['\\n', '<p\n', '[a ', '[:en]', '[:en]a, [:', '<!--:']],
  ])('importing each column of a file from %s takes linear time', async (_format, head, morePieces) => {
    const titles = head.split(',')
    for (const column of titles.keys())
      await expectLinear(
        async (text) => {
          const row = titles.map((title, index) => (index === column ? text : (valid[title] ?? 'x')))
          const quoted = row.map((field) => `"${field.replaceAll('"', '""')}"`).join(',')
          await readProducts(`${head}\n${quoted}\n`)
        },
        [' ', ',', ', ', '<a', 'a', '""', '\r', '\u0316\u0301', ...morePieces],
      )
  })

  test('reading a file that is not CSV, or one very long line, takes linear time', async () => {
    await expectLinear(
      async (text) => {
        await readProducts(`Handle,Title\n${text}`).catch(() => undefined)
      },
      ['<a', ' ', ',', '"', '""', 'a', 'a,b\n'],
    )
    await expectLinear(
      async (text) => {
        for await (const _ of readLines(toChunks(text, 1_024), 'the file', 1e9));
      },
      ['a', '\n'],
    )
  })

  test('parsing a product as JSON, and writing it as CSV, takes linear time', async () => {
    await expectLinear((text) => {
      const body = JSON.stringify({
        handle: text,
        title: text,
        description: text,
        tags: [text],
        vendor: text,
      })
      ignoreRejection(() => check(productLine, parseJson(body, 'the line'), 'line'))
      ignoreRejection(() => check(productPatchBody, parseJson(body, 'the line'), 'line'))
    })
    await expectLinear((text) =>
      formatCsvProduct(product('lamp', 1, { description: text } as Product), layout, 2, new Map()),
    )
  })

  test('validating shopper and staff input takes linear time', async () => {
    await expectLinear((text) => {
      const contact = { name: text, email: text, address: text }
      ignoreRejection(() => check(orderBody, { hash: text }, 'body'))
      ignoreRejection(() => check(orderBody, { hash: '*', note: text }, 'body'))
      ignoreRejection(() => check(orderBody, { hash: '*', contact }, 'body'))
      ignoreRejection(() =>
        check(accountBody, { email: `a@${text}.org`, password: text, name: text }, 'body'),
      )
      ignoreRejection(() => check(accountBody, { email: `${text}@b.org`, password: text }, 'body'))
      ignoreRejection(() => checkQuery({ q: text, category: text, cursor: text }, productsQuery))
      ignoreRejection(() => checkQuery({ from: text, to: text, number: text }, adminOrdersQuery))
      parseNumeral(text)
      findTitleUnit(text)
      ignoreRejection(() => parseStaffName(text))
    })
  })
})

const cleaners = {
  findRegion: (text: string) => findRegion('US', text),
  normalizeCode,
  parseStaffName,
  slugify: (text: string) => slugify(text, 'de'),
  toPlainText,
  toStoredEmail,
}

test.for(Object.entries(cleaners))('%s takes linear time', async ([, clean]) => await expectLinear(clean))
