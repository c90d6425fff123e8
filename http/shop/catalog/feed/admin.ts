import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import { settingsHead } from '#http/core/ui/forms/form-page.ts'
import { linkTo, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { expectsNetPrices } from '#http/shop/catalog/shown-prices.ts'
import { getBaseUrl } from '#http/shop/catalog/storefront/sitemap.ts'
import { feedPath } from './feed.ts'

/** Returns the reasons for which Google would reject the whole feed. */
function listWarnings({ publicUrl, node }: AppContext): string[] {
  const { country, pricesIncludeTax, taxRates } = node.quotes.settings().value
  const expectsTax = !expectsNetPrices(country)
  const isTaxWrong = pricesIncludeTax && !expectsTax && taxRates.some(({ rate }) => rate !== '0')
  const taxWarning = t('Your prices include tax. In the US and Canada, Google requires prices without it.')
  const urlWarning = t(
    'Google needs your shop’s public address. Start the servers with --public-url, so that the feed and its links have it.',
  )
  return [...(publicUrl === null ? [urlWarning] : []), ...(isTaxWrong ? [taxWarning] : [])]
}

function feedView({ shop, context }: AdminVisit): View {
  const intro = t(
    'The feed lists every variant of your active products, with its current price and availability.',
  )
  const firstStep = tHtml('In <a>Merchant Center</a>, add products from a file.', {
    a: linkTo('https://merchants.google.com/'),
  })
  const properties = tHtml(
    'The color, size, material and pattern. <a>Choose which options or attributes have them</a>.',
    { a: linkTo('/admin/attributes') },
  )
  const urls = listLanguages(shop).map(({ i18n, inOwnLanguage }) => {
    const url = getBaseUrl(shop, context) + i18n.toPath(feedPath)
    return html`<label
      >${t('Feed URL')}${inOwnLanguage && ` (${i18n.locale})`} <input readonly value="${url}"
    /></label>`
  })
  const body = html`${settingsHead(shop, '/admin/feed')}
    <div class="settings">
      ${listWarnings(shop).map(warningNotice)}
      <section class="box">
        <h2>Google Merchant Center</h2>
        <p>${intro}</p>
        ${urls}
        <ol>
          <li>${firstStep}</li>
          <li>${t('Enter this URL, and have Google fetch it daily.')}</li>
          <li>${t('Enter your shipping rates and return policy there. They are not in the feed.')}</li>
        </ol>
        <a role="button" class="secondary outline" href="${feedPath}" download>${t('Download feed')}</a>
      </section>
      <section class="box">
        <h2>${t('What Google needs')}</h2>
        <ul>
          <li>
            ${t('A photo of each product. Drawings in SVG, like those of the sample products, are rejected.')}
          </li>
          <li>${t('The vendor as the brand, and the barcode (GTIN, EAN or UPC) if the product has one.')}</li>
          <li>${properties}</li>
          <li>${t('The total quantity of goods that are sold by weight, volume, length or area.')}</li>
        </ul>
      </section>
    </div>`
  return { title: t('Product feed'), body }
}

/** The admin page that gives the URL of the product feed. */
export const feedPages = [adminPage('catalog:read').get('/admin/feed', feedView)]
