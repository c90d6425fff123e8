/** The seller, the legal links and the legal texts in emails. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { localizeLinks } from '#http/core/ui/i18n/translator.ts'
import { paragraph, section, type Block, type Frame } from '#http/core/ui/mail/content.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { listSellerAddress } from '#http/shop/addresses/seller.ts'
import { legalPageKinds } from '#node/shop/content/legal.ts'
import { blockElements, parseMarkup } from '#util/html.ts'
import { LruMap } from '#util/lru.ts'
import { isUnderEuLaw } from './eu-law.ts'
import { mailFooterLinks } from './slots.ts'
import { contentPageHref } from './storefront.ts'

/** Converts a page's HTML to text that keeps its paragraphs, list numbers and link targets. */
function toLines(markup: string, shopUrl: string): string {
  let text = ''
  let link: { readonly url: string; readonly start: number } | null = null
  /** The next number of each open list, or null if it has bullets. */
  const lists: (number | null)[] = []
  const breakAt = (name: string): void => {
    if (name === 'td' || name === 'th') text += ' '
    else if (blockElements.has(name) && name !== 'li') text += lists.length > 0 ? ' ' : '\n\n'
  }
  const isRead = parseMarkup(markup, {
    open(name, { href, start = '1' }) {
      breakAt(name)
      if (name === 'br') text += '\n'
      if (name === 'ul' || name === 'ol') lists.push(name === 'ol' ? Number(start) || 1 : null)
      if (name === 'li') {
        const number = lists.pop() ?? null
        lists.push(number === null ? null : number + 1)
        text += number === null ? '\n• ' : `\n${number}. `
      }
      const url =
        name === 'a' && href !== undefined && !href.startsWith('#') ? URL.parse(href, shopUrl) : null
      if (url?.protocol.startsWith('http')) link = { url: url.href, start: text.length }
    },
    close(name) {
      if (name === 'ul' || name === 'ol') lists.pop()
      if (name === 'a' && link !== null && !link.url.includes(text.slice(link.start)))
        text += ` (${link.url})`
      if (name === 'a') link = null
      breakAt(name)
    },
    text: (part) => void (text += part.replaceAll(/\s+/g, ' ')),
  })
  const lines = text.split('\n').map((line) => line.replaceAll(/ +/g, ' ').trim())
  return isRead
    ? lines
        .join('\n')
        .replaceAll(/\n{3,}/g, '\n\n')
        .trim()
    : markup
}

/** The results of `toLines`, by its arguments. Every confirmation carries the same few legal texts. */
const converted = new LruMap<string, string>(32)

function toLinesOnce(markup: string, shopUrl: string): string {
  return converted.getOrInsertComputed(`${shopUrl} ${markup}`, () => toLines(markup, shopUrl))
}

/**
 * Returns the full withdrawal policy and terms for an order confirmation email, if the consumer law of
 * the EU concerns the buyer. A contract's confirmation must be on a durable medium (Directive 2011/83/EU, article 8(7)), and a link
 * does not qualify.
 */
export function listLegalTexts(shop: AppContext, buyer?: Contact): Block[] {
  const { node, shopUrl, i18n } = shop
  if (!isUnderEuLaw(shop, buyer)) return []
  const pages = new Set([node.content.findLegalPage('withdrawal'), node.content.findLegalPage('terms')])
  return [...pages].flatMap((page) =>
    page === null
      ? []
      : section(
          i18n.translate(page.title, 'page'),
          paragraph(toLinesOnce(localizeLinks(i18n, i18n.translate(page.text, 'page')), shopUrl)),
        ),
  )
}

/**
 * Returns the frame around an email's content: the shop's name, the seller's address and a link to the shop.
 * Emails to customers also get links to the legal pages. `buyer` is the contact of the order that the email
 * is about.
 */
export function createFrame(shop: AppContext, isForCustomer: boolean, buyer?: Contact): Frame {
  const { node, i18n, branding, shopUrl } = shop
  const { name, footer } = branding.brand
  const { seller, country } = node.quotes.checkoutSettings
  const pages = new Set(legalPageKinds.flatMap((kind) => node.content.findLegalPage(kind) ?? []))
  const legal = [
    ...[...pages].map((page) => ({ label: i18n.translate(page.title, 'page'), path: contentPageHref(page) })),
    ...mailFooterLinks.list(shop).flatMap(({ list }) => list(shop, buyer)),
  ]
  const links = [{ label: i18n.t('mail.visit'), path: '/' }, ...(isForCustomer ? legal : [])]
  // An address without a city is free text, which may name the country already.
  const isAbroad = country !== null && seller?.city !== undefined && (buyer?.country ?? country) !== country
  const abroad = isAbroad ? [countryName(i18n, country)] : []
  return {
    name,
    footer: (seller === null
      ? `${name}\n${footer?.text ?? ''}`
      : [seller.name, ...listSellerAddress(seller, country), ...abroad].join('\n')
    ).trim(),
    links: links.map(({ label, path }) => ({ label, url: shopUrl + i18n.toPath(path) })),
  }
}
