/** The admin pages and endpoints for the vendors' attributes, and for the choice of filters. */

import type { AppContext } from '#http/core/context.ts'
import { recordEndpoints } from '#http/core/routes/record-endpoints.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import { pair, section, untitledSection } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { recordPages } from '#http/core/ui/forms/record-pages.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { countProducts } from '#http/shop/catalog/actions.ts'
import { attributesField } from '#http/shop/catalog/schemas.ts'
import { attributeSetting, attributeSettingSchema, filtersMax } from '#node/shop/catalog/attribute-setting.ts'
import {
  attributeNameLengthMax,
  splitLines,
  toNameKey,
  type Attribute,
} from '#node/shop/catalog/attributes.ts'
import { vendorRecords } from '#node/shop/catalog/vendors.ts'
import {
  attributeInputs,
  describeAttributeError,
  describePositionError,
  formatAttributes,
  readAttributes,
} from './attribute-inputs.ts'

const access = { read: 'catalog:read', write: 'catalog:write' } as const

/** The endpoints for the vendors, and for the setting that names the filters and the feed's properties. */
export const attributeRoutes = [
  ...recordEndpoints('/api/admin/vendors', vendorRecords, {
    name: 'Vendor',
    ...access,
    fields: { ...vendorRecords.shape, attributes: attributesField },
  }),
  ...settingEndpoints('/api/admin/attributes', attributeSetting, {
    get: {
      permission: access.read,
      summary: 'Get the options and attributes that are filters or go into the feed',
    },
    put: {
      permission: access.write,
      summary: 'Choose the options and attributes that are filters or go into the feed',
    },
    name: 'AttributeSettings',
    fields: attributeSettingSchema.shape,
  }),
]

/**
 * Refuses a new name that would take a vendor's attributes, such as safety details, off all product pages.
 */
function checkRename(shop: AppContext, before: string | undefined, name: string): string | Invalid {
  if (
    before === undefined ||
    countProducts(shop, { vendor: before }) === 0 ||
    countProducts(shop, { vendor: name }) > 0
  )
    return name
  const text = t(
    'No product has this vendor, and those of “{name}” would lose these attributes. Change the vendor of the products first.',
    { name: before },
  )
  return new Invalid(text)
}

/** The pages that list and edit the vendors. */
export const vendorPages = recordPages(vendorRecords, {
  route: { path: '/admin/vendors', ...access },
  title: msg('Vendors'),
  noun: msg('vendor'),
  // Show the number of products, because a misspelled or renamed vendor has none.
  columns: (shop) => [
    [t('Vendor'), ({ name }) => name],
    [t('Products'), ({ name }) => String(countProducts(shop, { vendor: name }))],
  ],
  inputs: (input, { shop, stored }) => ({
    name: input
      .text(t('Vendor'), {
        lengthMax: attributeNameLengthMax,
        hint: t(
          'All products with this vendor show the attributes below, such as the manufacturer’s address.',
        ),
        suggestions: shop.node.search.facets({ sort: 'title', limit: 1 }).vendor.map((count) => count.name),
      })
      .refine<string>((name) => checkRename(shop, stored?.value.name, name)),
    attributes: new Input<Attribute[]>({
      format: formatAttributes,
      parse(typed) {
        const attributes = readAttributes(typed)
        const error = describePositionError(typed) ?? describeAttributeError(attributes)
        return error === undefined ? attributes : new Invalid(error)
      },
      render: ({ typed, errors }, name) =>
        section(t('Attributes'), attributeInputs(shop, readAttributes(typed), errors?.[name])),
    }),
  }),
  layout: ({ name, attributes }) => [untitledSection(name), attributes],
})

function hasVendorAttribute({ records }: AppContext['node'], name: string): boolean {
  return records
    .list(vendorRecords)
    .values()
    .flatMap((vendor) => records.find(vendorRecords, vendor.name)?.value.attributes ?? [])
    .some((attribute) => toNameKey(attribute.name) === toNameKey(name))
}

/**
 * Parses the names of options and attributes, and refuses a name that no product has. Lines separate the
 * names. So do commas, unless the whole line is a name, such as "Length, inside".
 */
function parseNames(text: string, isKnown: (name: string) => boolean): string[] | Invalid {
  const tooMany = new Invalid(t('Enter at most {max} names.', { max: filtersMax }))
  const lines = splitLines(text)
  if (lines.length > filtersMax) return tooMany
  const names = lines.flatMap((line) => (isKnown(line) ? line : splitLines(line.replaceAll(',', '\n'))))
  if (names.length > filtersMax) return tooMany
  const unknown = names.find((name) => !isKnown(name))
  if (unknown === undefined) return names
  return new Invalid(t('No product has an option or attribute named “{name}”.', { name: unknown }))
}

/** The page on which staff choose the filters, and the names that mean the feed's properties. */
export const attributePages = settingPages(attributeSetting, {
  route: { path: '/admin/attributes', ...access },
  noun: msg('filters'),
  inputs: (input, { shop: { node } }) => {
    const lines = (label: string, isKnown: (name: string) => boolean, rows = 2, hint = '') =>
      input
        .text(label, { rows, hint, marker: '' })
        .default('')
        .convert(
          (text) => parseNames(text, isKnown),
          (names) => names.join('\n'),
        )
    const isOwn = (name: string): boolean => node.search.isNameUsed(name)
    // The feed has the attributes of vendors too, but filters don't.
    const isInFeed = (name: string): boolean => isOwn(name) || hasVendorAttribute(node, name)
    const used = [...node.search.listUsed('options'), ...node.search.listUsed('attributes')]
    const names = [...new Set(used.map((facet) => facet.name))].join(', ')
    return {
      filters: lines(
        t('Options and attributes, one per line'),
        isOwn,
        6,
        names && t('In use: {names}', { names }),
      ),
      color: lines(t('Color'), isInFeed),
      size: lines(t('option|Size'), isInFeed),
      material: lines(t('Material'), isInFeed),
      pattern: lines(t('Pattern'), isInFeed),
    }
  },
  layout: ({ filters, ...properties }) => [
    section(
      t('Filters'),
      filters,
      t(
        'Product lists offer these filters, in this order. If you enter none, they offer the six most used options.',
      ),
    ),
    section(
      t('Product feed'),
      pair(Object.values(properties)),
      t(
        'Enter the options and attributes that have these properties, one per line. If a field is empty, Souk looks for the usual names.',
      ),
    ),
  ],
})
