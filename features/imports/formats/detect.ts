/**
 * Detects a file's format and chooses its reader. For an unsupported format, the error tells staff which
 * format the file appears to be.
 */

import { quote } from '#http/core/csv/cells.ts'
import { unreadable, type Header } from '#http/core/csv/table.ts'
import { nested, withValues } from '#util/message.ts'
import type { FormatContext, FormatReader } from './format.ts'
import { shopifyInventory } from './shopify-inventory.ts'
import { shopify } from './shopify.ts'
import { openWooCommerce } from './woocommerce.ts'

const supported =
  'Souk reads the products, stock, customers and redirects of Shopify and of WooCommerce as CSV, and its own exports'

const chooseAdvice = withValues('Choose its kind and its columns. {advice}', { advice: nested(supported) })

/**
 * The CSV formats that Souk recognizes but does not import. Each has signatures: column titles, joined by
 * `|`, that occur together in that format and in no supported product CSV.
 */
const otherFormats: { readonly [description: string]: readonly string[] } = {
  'Shopify’s order export': ['Financial Status|Lineitem name'],
  'Shopify’s translation export': ['Identification|Locale|Translated content'],
  'a table of tax rates, which belongs under Settings → Tax': ['Country code|Rate %'],
  'a count sheet, which belongs under Products → Stock → Count': ['On Hand At Export'],
  'a Magento export': ['sku|attribute_set_code', 'sku|_attribute_set', 'sku|store_view_code'],
  'a BigCommerce export': ['Item Type|Product Name', 'Product Code/SKU', 'Item|Type|Inventory Tracking'],
  'a PrestaShop export': ['Active (0/1)', 'Price tax excluded', 'Price (tax excl.)', 'Reference #'],
  'an Etsy export': ['TITLE|CURRENCY_CODE|IMAGE1'],
  'a Wix export': ['handleId|fieldType', 'handle|fieldType'],
  'a Squarespace export': ['Product ID [Non Editable]', 'Product URL|Product Page', 'Hosted Image URLs'],
  'a Square export': ['Item Name|Variation Name'],
  'a Google Merchant Center or Meta feed': ['id|title|image_link', 'id|title|link|availability'],
  'an Amazon listing report': ['item-name|seller-sku', 'item_sku|item_name'],
  'an eBay listing report': ['Item number|Title|Start price', 'Title|StartPrice'],
  'a Shopware export': ['product_number|price_gross', 'ordernumber|mainnumber'],
  'a Medusa export': [
    'Product Handle|Product Title',
    'Product Handle|Variant Price EUR',
    'Product Handle|Variant Price USD',
    'Product Id|Variant Id|Variant Manage Inventory',
  ],
  'a Saleor export': ['id|name|variant sku'],
  'a Vendure import file': ['slug|optionGroups|optionValues'],
  'an OpenCart export': ['product_id|model'],
  'an Odoo export': ['list_price|default_code', 'Internal Reference|Sales Price'],
  'Souk’s order export': ['Number|Line SKU|Line total'],
  'an Ecwid export': ['product_internal_id|product_name'],
  'a Lightspeed export': ['handle|supply_price|retail_price'],
  'a WordPress plugin’s export; use Products > Export in WooCommerce': [
    'post_title',
    'ID|Title|Content',
    'ID|Title|Post Type',
    'ID|Title|Permalink',
  ],
}

/**
 * Returns the reader for a file with this header.
 * @throws `invalid-request` if there is none
 */
export function openFormat(header: Header, context: FormatContext): FormatReader {
  // Check for the distinctive columns of a Shopify or WooCommerce product file first. Such a file may have
  // extra columns that happen to match the signature of an unsupported format, and must not be rejected for
  // them.
  const isProductCsv =
    context.isChosen ||
    header.has('Variant Price', 'Body (HTML)', 'URL handle') ||
    (header.has('Regular price') && header.has('Name'))
  const hasAll = (titles: string): boolean => titles.split('|').every((title) => header.has(title))
  const other = Object.entries(otherFormats).find(([, signatures]) => signatures.some(hasAll))
  if (other !== undefined && !isProductCsv)
    throw unreadable(
      withValues('it is {format}. {advice}', { format: nested(other[0]), advice: nested(supported) }),
    )
  if (context.kind === 'woocommerce') return openWooCommerce(header, context)
  const reader = shopifyInventory(header, context) ?? shopify(header, context)
  if (reader !== null) return reader
  if (context.isChosen) throw unreadable('choose the columns of the title and the price, or that of the SKU')
  const why = withValues(
    'the header has no Handle column, and is not that of a known format: it begins with {titles}. {advice}',
    { titles: header.titles.slice(0, 3).map(quote), advice: nested(chooseAdvice) },
  )
  throw unreadable(why, { line: header.line, column: 1 })
}
