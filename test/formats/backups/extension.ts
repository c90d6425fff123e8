/** The extensions of the recorded shop. Every later release must load them as they are, with their data. */

import type { Extension, Fields, Souk, Values } from '#node/extension.ts'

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

function setUpClub(souk: Souk): void {
  souk.texts({ locker: 'Locker 7' })
  souk.lineFields({ initials: { type: 'text', isOptional: true, label: 'Initials' } })
  souk.checkoutFields({
    member: { type: 'text', isOptional: true, label: 'Member' },
    day: { type: 'day', isOptional: true, label: 'Day' },
  })
  souk.quote((_shop, { fields: { member } }) => {
    if (member === undefined) return null
    const locker = { name: 'Locker 7', code: 'locker-7', price: 290, deliveryDays: { min: 1, max: 2 } }
    return { shipping: [locker], taxExemption: { note: `Exempt as member ${member}` } }
  })
  const wishes = souk.defineRecords({
    name: 'wishes',
    idField: 'handle',
    personField: 'email',
    countMax: 9,
    fields: { handle: fields.handle, email: { type: 'email', label: 'Email' }, products: fields.products },
  })
  souk.route('POST', '/club/wish', async (shop, request) => {
    const { handle, email } = JSON.parse(await request.text()) as { handle: string; email: string }
    await shop.write((batch) => batch.put(wishes, { handle, email, products: ['tea'] }))
    const links = [{ label: 'Tea', href: '/products/tea' }]
    return { json: await shop.mail({ key: handle, to: email, subject: 'Your wish', text: 'Noted.', links }) }
  })
  souk.route('POST', '/club/wishes', (shop) => ({ json: shop.list(wishes, { product: 'tea' }) }))
}

/**
 * `guides` keeps records with every type of field, and handles an event. `club`, from 1.0.0-rc.3 on, has
 * fields, a quote hook, personal records and email. From 1.0.0-rc.4 on, `club` also declares a text.
 */
export const extensions: readonly Extension[] = [
  { apiVersion: 1, name: 'guides', setup },
  { apiVersion: 1, name: 'club', setup: setUpClub },
]
