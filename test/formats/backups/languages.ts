/** The additional languages of the recorded shop, and what its shoppers do in French. */

import assert from 'node:assert/strict'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { fetchFrom, guest, type Json } from '#test/fixtures/shop.ts'
import { password } from '#test/http/staff.ts'
import { call, privateReads, shop } from './client.ts'
import { one, order } from './orders.ts'

const textsPath = 'admin/languages/fr/texts'

/** Returns the first text whose original is `source`, whatever its context is. */
async function findText(source: string): Promise<Json> {
  const texts = (await call(`GET ${textsPath}?limit=200&q=${encodeURIComponent(source)}`))['items']!
  const text = texts.find((candidate) => String(candidate['source']) === source)
  assert(text !== undefined, `the shop has no text "${source}"`)
  return text
}

async function putLanguages(isFrenchPublished: boolean): Promise<void> {
  const languages = [
    { locale: 'fr', isPublished: isFrenchPublished },
    { locale: 'nl-BE', isPublished: false },
  ]
  await call('PUT admin/languages', { languages, invoiceLanguage: 'order' })
}

/** Publishes French with every sort of translation, and adds Dutch as a draft. */
export async function addLanguages(): Promise<void> {
  await putLanguages(false)
  // The merchant rewords a text of the extension `club` in the shop's own language.
  const texts = { [String((await findText('Initials'))['place'])]: 'Monogram' }
  const { themes } = shop.app.node
  const { value: brand, revision } = themes.readBrand()
  await themes.writeBrand({ ...brand, texts }, revision)
  for (const [source, translation] of Object.entries({
    Tea: 'Thé',
    Course: 'Cours',
    Gifts: 'Cadeaux',
    About: 'À propos',
    'We sell **lamps**.': 'Nous vendons des **lampes**.',
    DHL: 'DHL Colis',
    'Name the order.': 'Indiquez la commande.',
    'Add to cart': 'Je le prends',
    'Locker 7': 'Casier 7',
    Member: 'Sociétaire',
  })) {
    const { context } = await findText(source)
    await call(`PATCH ${textsPath}`, { items: [{ source, context, translation }] })
  }
  await putLanguages(true)
  // Editing the original makes its translation outdated.
  await call('PATCH admin/products/tea-course', { title: 'Tea course' })
  for (const path of ['languages', 'products/tea?language=fr'])
    privateReads.push({ route: `GET /api/${path}`, token: '' })
}

/** Stores the language with an order, its documents, a withdrawal, a verification, a subscriber and an email. */
export async function sellInFrench(): Promise<void> {
  const email = 'zoe@example.org'
  const visitor = { token: (await guest(shop.app)).token }
  const account = await call('POST accounts', { email, password, name: 'Zoé' }, visitor)
  const as = { token: String(account['token']) }
  await call('POST account/verifications?language=fr', undefined, as)
  const { placed, staff, pay } = await order({ TEA: 2 }, { contact: { ...buyerContact, email } }, as, 'fr')
  assert.equal(placed['locale'], 'fr')
  await pay()
  await staff('POST /refunds', { reference: 'a', lines: one })
  await call('POST withdrawals?language=fr', { name: 'Zoé', email, order: placed['number'] }, as)
  await call('POST subscriptions?language=fr', { email })
  const wish = await fetchFrom(shop.app, '/fr/club/wish', { json: { handle: 'souhait', email } })
  assert.equal(wish.text, 'true')
  privateReads.push({ route: 'GET /api/orders', login: { email, password } })
}
