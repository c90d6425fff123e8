/** The extension of the recorded shop. Every later release must load it as it is, and find its records. */

import type { Extension, Fields, Souk, Values } from '../../../node/extension.ts'

const fields = {
  handle: { type: 'handle', label: 'Handle' },
  title: { type: 'text', label: 'Title' },
  rank: { type: 'number', isOptional: true, label: 'Rank' },
  level: { type: 'choice', choices: { easy: 'Easy', hard: 'Hard' }, label: 'Level' },
  day: { type: 'day', label: 'Day' },
  cover: { type: 'image', label: 'Cover' },
  isPublic: { type: 'boolean', label: 'Public' },
  body: { type: 'richText', label: 'Text' },
  products: { type: 'products', label: 'Products' },
} as const satisfies Fields

function setup(souk: Souk): void {
  const guides = souk.defineRecords({ name: 'guides', fields, idField: 'handle', countMax: 9 })
  souk.route('POST', '/guides/put', async (shop, request) => {
    const guide = JSON.parse(await request.text()) as Values<typeof fields>
    await shop.write((batch) => batch.put(guides, guide))
    return { json: null }
  })
  souk.route('POST', '/guides/find', async (shop, request) => {
    const filter = JSON.parse(await request.text()) as { product: string }
    return { json: shop.list(guides, filter).map(({ handle }) => shop.find(guides, handle)) }
  })
  souk.on('order.paid', () => {})
}

/** Keeps records with every type of field, and handles an event. */
export const extension: Extension = { apiVersion: 1, name: 'guides', setup }
