/**
 * Seeds a large catalog directly into a stopped node's databases, because importing 100,000 products takes a
 * minute.
 */

import { randomBytes } from 'node:crypto'
import type { Command } from '#node/core/log/commands.ts'
import { runCommand } from '#node/core/state/apply.ts'
import { openStores } from '#node/core/state/databases.ts'
import type { ProductChange, ProductPatch } from '#node/shop/catalog/product.ts'
import { application } from '#server/modules.ts'
import type { CommandBody, OpenedStores } from '#test/fixtures/stores.ts'
import { createIncarnationId, type CommandId, type Handle, type Sku } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'

const productsPerVersion = 200
const words = (
  'amber brass cedar denim ember fleece glass hazel ivory jute khaki linen maple nylon ' +
  'olive pearl quartz rattan slate teak umber velvet walnut yarn zinc'
).split(' ')
const word = (number: number): string => words[number % words.length] as string

/**
 * Returns a product of a realistic 800 bytes. Its varying digits keep it from compressing unrealistically
 * well.
 */
function change(number: number): ProductChange {
  const scattered = (number * 2_654_435_761) % 4_294_967_296
  const title = `${word(number)} ${word(scattered)} lamp ${number}`
  const description =
    `<p>A ${word(number * 3)} thing of ${word(Math.floor(scattered / 8))} and ${word(number * 11)}, ` +
    `number ${scattered.toString(36)}. Useful in every home and in many an office.</p>`
  const fields: ProductPatch = {
    title,
    description,
    vendor: `Vendor ${scattered % 200}`,
    category: `Category ${number % 50}`,
    tags: [word(number), word(scattered % 1_000)],
    images: [{ src: `https://example.com/${scattered.toString(16)}.jpg`, alt: title }],
    status: 'active',
    options: [{ name: 'Size', values: ['S', 'L'] }],
    variants: ['S', 'L'].map((size) => ({
      sku: `SKU-${number}-${size}` as Sku,
      title: size,
      options: { Size: size },
      price: { amount: 1_000 + (scattered % 5_000), currency: 'USD' },
    })),
  }
  return { op: 'replace', handle: `product-${number}` as Handle, fields }
}

function apply(stores: OpenedStores, body: CommandBody): void {
  const { index, term, config } = stores.shop.applied()
  const id = `seeded-${index + 1}` as CommandId
  const atMs = Date.UTC(2026, 0, 1)
  const command: Command = { id, atMs, clusterTimeMs: atMs, body }
  stores.shop.transaction((tables) => {
    const { result } = runCommand(application.commands, tables, command, index + 1)
    if (!result.ok) throw new Error(`a seeded product was refused: ${formatMessage(result.message)}`)
    stores.shop.setApplied({ index: index + 1, term, config })
  })
}

/** Writes `products` products into the data directory of a stopped single-node cluster. */
export function seedCatalog(directory: string, products: number): void {
  const stores = openStores(directory, {
    application,
    createIdentity: () => {
      throw new Error(`${directory} has no databases`)
    },
    createIncarnationId: () => createIncarnationId(randomBytes(16)),
  })
  for (let from = 0; from < products; from += productsPerVersion) {
    const count = Math.min(productsPerVersion, products - from)
    const changes = Array.from({ length: count }, (_, position) => change(from + position))
    apply(stores, { kind: 'catalog.write', changes, by: 'seed' })
  }
  const { index, term, config } = stores.shop.applied()
  stores.log.resetTo(index, term, config)
  stores.close()
}
