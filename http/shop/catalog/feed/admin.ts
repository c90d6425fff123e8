import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { nameCurrency, withCurrency } from '#http/core/currencies.ts'
import { listLanguages } from '#http/core/languages.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readQuery } from '#http/core/routes/input.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { itemList, paragraph, textLink, warningNotice } from '#http/core/ui/components.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import { anchoredSection, pair, section } from '#http/core/ui/forms/fields.ts'
import { settingsHead } from '#http/core/ui/forms/form-page.ts'
import { Invalid } from '#http/core/ui/forms/input.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import { expectsNetPrices } from '#http/shop/catalog/shown-prices.ts'
import { getBaseUrl } from '#http/shop/catalog/storefront/sitemap.ts'
import { splitLines } from '#node/shop/catalog/attributes.ts'
import { audienceSchema, audienceSetting, wordsMax } from './audience.ts'
import { feedPath } from './feed.ts'
import { findExcludedCountry, listFeedCurrencies } from './net-prices.ts'
import { listRefused } from './problems.ts'

/** Renders the reasons for which Google would reject the whole feed. */
function warningsHtml(shop: AppContext): Html {
  const { publicUrl, node } = shop
  const { country, pricesIncludeTax, taxRates } = node.quotes.checkoutSettings
  const expectsTax = !expectsNetPrices(country)
  const offered = listFeedCurrencies(shop)
  const own = node.currency.get().code
  const hasFeed = offered.includes(own)
  const isTaxWrong = hasFeed && pricesIncludeTax && !expectsTax && taxRates.some(({ rate }) => rate !== '0')
  const excluded = hasFeed && findExcludedCountry(shop, own)
  const exclusion =
    excluded &&
    warningNotice(
      t(
        'Your pages show prices with tax, which Google forbids in the US and Canada. So the feed in {currency} excludes the country {country} from Shopping ads. Don’t choose that country in Merchant Center.',
        { currency: own, country: excluded },
      ),
    )
  const withheld = node.currency
    .listOffered()
    .filter((code) => !offered.includes(code))
    .map((currency) =>
      warningNotice(
        t(
          'There is no feed in {currency}. Google requires prices without tax in the US and Canada, and your pages show prices with tax.',
          { currency },
        ),
      ),
    )
  const taxWarning = t('Your prices include tax. In the US and Canada, Google requires prices without it.')
  const urlWarning = t(
    'Google needs your shop’s public address. Start the servers with --public-url, so that the feed and its links have it.',
  )
  return html`${publicUrl === null && warningNotice(urlWarning)}${isTaxWrong && warningNotice(taxWarning)}${exclusion}${withheld}`
}

const querySchema = z.object({ after: z.string().max(255).default('') })

/** Renders a page of the products that Google will refuse, with the reasons. */
async function refusedSection({ shop, context }: AdminVisit): Promise<{ content: Html }> {
  const { after } = readQuery(context, querySchema)
  const { items, next } = await listRefused(shop, after)
  const rows = items.map(
    ({ product, reasons }) =>
      html`${productLink(product.handle, product.title)}: ${reasons.map((reason) => t(reason)).join(' ')}`,
  )
  const none =
    after === '' && next === null ? t('Souk has found none.') : t('Souk has found none among these products.')
  const content = anchoredSection(
    'refused',
    t('Products that Google will refuse'),
    rows.length === 0 ? paragraph(none) : itemList(rows),
    next !== null &&
      paragraph(
        textLink(`/admin/feed?after=${encodeURIComponent(next)}#refused`, t('Check further products')),
      ),
  )
  return { content }
}

async function feedView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const refused = await refusedSection(visit)
  const intro = t(
    'The feed lists every variant of your active products, with its current price and availability.',
  )
  const labels = shop.node.shippingClasses.all.classes.map(({ id }) => id).join(', ')
  const steps = [
    tLink('In <a>Merchant Center</a>, add products from a file.', 'https://merchants.google.com/'),
    t('Enter this URL, and have Google fetch it daily.'),
    t('Enter your shipping rates and return policy there. They are not in the feed.'),
    ...(labels === ''
      ? []
      : [
          t(
            'Give these shipping labels their own rates there, with their surcharges and countries: {labels}',
            { labels },
          ),
        ]),
  ]
  const needs = [
    t('A photo of at least 500 × 500 pixels. Souk can’t measure a photo at another host.'),
    t('The vendor as the brand, and the barcode (GTIN, EAN or UPC) if the product has one.'),
    tLink(
      'The color, size, material and pattern. <a>Choose which options or attributes have them</a>.',
      '/admin/attributes',
    ),
    tLink(
      'For clothing, the attributes “Gender” and “Age group”. <a>Say what your own words for them mean</a>.',
      '/admin/feed/audience',
    ),
    t('The total quantity of goods that are sold by weight, volume, length or area.'),
  ]
  const codes = listFeedCurrencies(shop)
  const urls = listLanguages(shop).flatMap(({ i18n, inOwnLanguage }) =>
    codes.map((code) => {
      const url = nameCurrency(withCurrency(shop, code), getBaseUrl(shop, context) + i18n.toPath(feedPath))
      const note = [inOwnLanguage && i18n.locale, codes.length > 1 && code].filter(Boolean).join(', ')
      return html`<label>${t('Feed URL')}${note && ` (${note})`} <input readonly value="${url}" /></label>`
    }),
  )
  const instructions = html`${paragraph(intro)} ${urls}
    <ol>
      ${steps.map((step) => html`<li>${step}</li>`)}
    </ol>
    ${codes.includes(shop.node.currency.get().code) && html`<a role="button" class="secondary outline" href="${feedPath}" download>${t('Download feed')}</a>`}`
  const body = html`${settingsHead(shop, '/admin/feed')}
    <div class="settings">
      ${warningsHtml(shop)} ${codes.length > 0 && section('Google Merchant Center', instructions)}
      ${section(t('What Google needs'), itemList(needs))} ${refused.content}
    </div>`
  return { title: t('Product feed'), body }
}

const audiencePages = settingPages(audienceSetting, {
  route: { path: '/admin/feed/audience', read: 'catalog:read', write: 'catalog:write' },
  noun: msg('genders and age groups'),
  inputs: (input) => {
    const parse = (text: string): string[] | Invalid => {
      const words = splitLines(text)
      return words.length <= wordsMax
        ? words
        : new Invalid(t('Enter at most {max} names.', { max: wordsMax }))
    }
    const lines = (label: string) =>
      input
        .text(label, { rows: 2, marker: '', lengthMax: 255 })
        .default('')
        .convert(parse, (words) => words.join('\n'))
    return {
      female: lines(t('Female')),
      male: lines(t('Male')),
      unisex: lines(t('Unisex')),
      newborn: lines(t('Up to 3 months')),
      infant: lines(t('3 to 12 months')),
      toddler: lines(t('1 to 5 years')),
      kids: lines(t('5 to 13 years')),
      adult: lines(t('Teenagers and adults')),
    }
  },
  layout: ({ female, male, unisex, ...ages }) => [
    section(
      t('Gender'),
      pair([female, male, unisex]),
      t(
        'Enter the values of your options and attributes that mean each choice, one per line. Souk knows the usual words, such as “Women” or “Adults”.',
      ),
    ),
    section(t('Age group'), pair(Object.values(ages))),
  ],
})

/**
 * The admin page with the URL of the product feed, and the page and endpoints for its genders and age groups.
 */
export const feedPages = [
  adminPage('catalog:read').get('/admin/feed', feedView),
  ...audiencePages,
  ...settingEndpoints('/api/admin/feed/audience', audienceSetting, {
    get: {
      permission: 'catalog:read',
      summary: 'Get the values that mean a gender or an age group in the feed',
    },
    put: {
      permission: 'catalog:write',
      summary: 'Choose the values that mean a gender or an age group in the feed',
    },
    name: 'FeedAudience',
    fields: audienceSchema.shape,
  }),
]
