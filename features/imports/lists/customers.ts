/**
 * Reads the customer exports of Shopify and WooCommerce. Errors and warnings never quote a cell, because
 * cells contain personal data and every staff role can read an import's report.
 */

import { mapValues } from 'es-toolkit/object'
import {
  customersPerCommandMax,
  noteLengthMax,
  type ImportedCustomer,
} from '#features/customers/node/customer.ts'
import { customersOf } from '#features/customers/service.ts'
import type { Run } from '#features/imports/run.ts'
import { erasedWarning } from '#features/imports/warnings.ts'
import { hasPermission } from '#http/core/auth/roles.ts'
import { parseBoolean } from '#http/core/csv/cells.ts'
import { type ColumnFields, labelFields } from '#http/core/csv/columns.ts'
import { unreadable, type Column, type Header, type Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { languageTags } from '#http/core/ui/i18n/languages.ts'
import { readCode } from '#http/core/values/codes.ts'
import { fiveDigitCountries } from '#http/shop/addresses/postal-codes.ts'
import { checkAddress, normalizePhone } from '#http/shop/addresses/validation.ts'
import { countryCodes, isCountry } from '#util/countries.ts'
import { isEmail, toComparableEmail, toStoredEmail } from '#util/email.ts'
import { forbidden } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { addressSchema, type Address } from '#util/postal-address.ts'
import { truncate } from '#util/unicode.ts'
import type { ListReader, RowNotes } from './list.ts'
import { TaggedMembers } from './tagged-members.ts'

/**
 * The column titles by which each field is recognized: Shopify's current title, its older title, and the
 * titles that WooCommerce and its export plugins use.
 */
const titles = {
  email: ['Email', 'user_email', 'billing_email'],
  firstName: ['First Name', 'billing_first_name'],
  lastName: ['Last Name', 'billing_last_name'],
  name: ['Name'],
  company: ['Default Address Company', 'Company', 'billing_company'],
  street: [
    'Default Address Address1',
    'Address1',
    'billing_address_1',
    'Address',
    'Street',
    'Street Address',
  ],
  street2: ['Default Address Address2', 'Address2', 'billing_address_2'],
  city: ['Default Address City', 'City', 'billing_city'],
  region: ['Default Address Province Code', 'Province Code', 'billing_state', 'Region'],
  regionName: ['Province', 'State'],
  country: ['Default Address Country Code', 'Country Code', 'billing_country', 'Country / Region'],
  countryName: ['Country'],
  postalCode: ['Default Address Zip', 'Zip', 'billing_postcode', 'Postal Code', 'Postcode', 'Zip Code'],
  addressPhone: ['Default Address Phone', 'billing_phone'],
  phone: ['Phone'],
  tags: ['Tags'],
  note: ['Note'],
} as const
type Field = keyof typeof titles
type Cells = { readonly [field in Field]: string }

/** The fields for which staff can choose a column. */
export const customerFields: ColumnFields = labelFields(
  {
    ...titles,
    region: [...titles.region, ...titles.regionName],
    country: [...titles.country, ...titles.countryName],
    phone: [...titles.addressPhone, ...titles.phone],
  },
  {
    email: msg('Email'),
    firstName: msg('First name'),
    lastName: msg('Last name'),
    name: msg('Whole name'),
    company: msg('Company'),
    street: msg('Street'),
    street2: msg('Second address line'),
    postalCode: msg('Postal code'),
    city: msg('City'),
    region: msg('Region'),
    country: msg('Country'),
    phone: msg('Phone'),
    tags: msg('Tags'),
    note: msg('Note'),
  },
)

const placeFields = [
  'street2',
  'city',
  'region',
  'regionName',
  'country',
  'countryName',
  'postalCode',
] as const
const consentTitles = [
  'Accepts Email Marketing',
  'Accepts Marketing',
  'Accepts SMS Marketing',
  'Accepts WhatsApp Marketing',
]
const nameLengthMax = 200
let countriesByName: ReadonlyMap<string | undefined, string> | undefined

function findCountry({ country, countryName }: Cells): string | undefined {
  const code = (country || countryName).toUpperCase()
  if (isCountry(code)) return code
  countriesByName ??= new Map(
    languageTags.flatMap((language) => {
      const names = new Intl.DisplayNames(language, { type: 'region' })
      return countryCodes.map((one) => [names.of(one)?.toUpperCase(), one] as const)
    }),
  )
  return countriesByName.get(code)
}

function readAddress(
  cells: Cells,
  name: string,
  phone: string | undefined,
  { warn }: RowNotes,
): Address | undefined {
  const country = findCountry(cells)
  // Restore the leading zeros of a five-digit postal code. A spreadsheet program turns 01067 into 1067.
  const postalCode =
    fiveDigitCountries.has(country ?? '') && /^\d{3,4}$/.test(cells.postalCode)
      ? cells.postalCode.padStart(5, '0')
      : cells.postalCode
  const street = [cells.street, cells.street2].filter((part) => part !== '').join('\n')
  const fields = {
    name,
    address: street,
    city: cells.city,
    region: cells.region || cells.regionName,
    postalCode,
    country,
    phone,
  }
  const given: Address = Object.fromEntries(Object.entries(fields).filter(([, value]) => value))
  const { address, problems } =
    country === undefined ? { address: given, problems: { country: 'missing' } } : checkAddress(given)
  const { data } = addressSchema.safeParse(address)
  if (data === undefined) warn('unreadable-value', 'Addresses that are too long were not kept.')
  else if (Object.keys(problems).length > 0)
    warn(
      'unreadable-value',
      'Addresses are incomplete, or have an invalid part that was not kept. The checkout asks for it.',
    )
  else if (Object.keys(data).length < Object.keys(given).length)
    warn('shortened', 'Regions and postal codes were not kept for countries whose addresses have none.')
  return data
}

function shorten(text: string, lengthMax: number, { warn }: RowNotes): string | undefined {
  if (text.length > lengthMax) warn('shortened', 'Very long names and notes were cut.')
  return truncate(text, lengthMax) || undefined
}

function readCustomer(
  columns: { readonly [field in Field]: Column },
  row: Row,
  notes: RowNotes,
): ImportedCustomer {
  // Decode phone numbers and postal codes with `readCode`. Shopify's export prefixes them with an
  // apostrophe, so that spreadsheets treat them as text.
  const isCode = (field: string): boolean => /phone|postalCode/i.test(field)
  const cells = mapValues(columns, (column, field) => {
    const text = row.textOrEmpty(column)
    return isCode(field) ? (readCode(text) ?? text) : text
  }) as Cells
  const email = toStoredEmail(cells.email)
  if (email === '') throw row.toError('the customer has no email address, which an account needs')
  if (!isEmail(email) || email.toLowerCase().length > 254) throw row.toError('the email address is not valid')
  const name = shorten(`${cells.firstName} ${cells.lastName}`.trim() || cells.name, nameLengthMax, notes)
  const phones = [...new Set([cells.addressPhone, cells.phone])].filter(Boolean)
  const phone = normalizePhone(phones[0] ?? '') ?? undefined
  const address = cells.street === '' ? undefined : readAddress(cells, name ?? '', phone, notes)
  if (cells.street === '')
    for (const field of placeFields) if (cells[field] !== '') notes.ignore(columns[field])
  // Put the company, extra phone numbers and tags into the staff note about the customer, because Souk's
  // accounts have no fields for them.
  const others = {
    Company: cells.company,
    Phone: phones.slice(address?.phone === undefined ? 0 : 1).join(', '),
    Tags: cells.tags,
  }
  const lines = Object.entries(others).flatMap(([label, value]) => (value === '' ? [] : `${label}: ${value}`))
  const note = shorten([...lines, cells.note].join('\n').trim(), noteLengthMax, notes)
  return { email, ...omitUndefined({ name, address, note }) }
}

/** Returns whether a header is that of a known export of customers. */
export function isOfCustomers(header: Header): boolean {
  const isOfOrders = header.has('Lineitem name', 'Order ID', 'Order Number', 'Line SKU', 'Handle')
  const telling = [...titles.firstName, ...consentTitles, 'Total Spent', 'Total Spend', 'user_login']
  return header.has(titles.email) && header.has(telling) && !isOfOrders
}

/**
 * Returns the reader for a file of customers.
 * @throws `forbidden` if the role may not add customers
 * @throws `invalid-request` without a column of email addresses
 */
export function openCustomers(
  run: Run,
  header: Header,
): ListReader<ImportedCustomer & { readonly isTagged?: true }> {
  const { shop, tally, role, by, dryRun } = run
  if (!hasPermission({ role }, 'customers:write'))
    throw forbidden('only an owner or a manager can import customers')
  if (!header.has(titles.email)) throw unreadable('choose the column of the email address')
  const columns = mapValues(titles, (names) => header.keepFirst(names)) as Record<Field, Column>
  const consents = consentTitles.map((title) => header.find(title))
  const taxExempt = header.find('Tax Exempt')
  const members = TaggedMembers.open(run, columns.tags !== undefined)
  const omitTag = <Customer extends { readonly isTagged?: true }>({
    isTagged: _isTagged,
    ...customer
  }: Customer) => customer
  return {
    batchLength: customersPerCommandMax,
    read: (row, notes) => {
      const isSet = (column: Column): boolean => parseBoolean(row.textOrEmpty(column)) === true
      if (consents.some(isSet))
        notes.warn(
          'unsupported',
          'Consent to marketing was not kept. Import this file under Customers > Mailing list too.',
        )
      if (isSet(taxExempt))
        notes.warn('unsupported', 'Souk has no tax-exempt customers. They will be charged tax.')
      const isTagged = members?.matches(row.textOrEmpty(columns.tags))
      return { ...readCustomer(columns, row, notes), ...(isTagged && { isTagged }) }
    },
    toKey: ({ email }) => toComparableEmail(email),
    repeatedMessage: 'this email address is also in line {line}',
    inspect: async (customers) => {
      const listings = await members?.inspect(customers)
      const areNew = await customersOf(shop).previewImport(customers.map(omitTag))
      return areNew.map((isNew, at) => [isNew, listings?.[at]])
    },
    toReport: () => omitUndefined({ members: members?.toReport() }),
    write: async (batch, id) => {
      const customers = batch.map(([, customer]) => omitTag(customer))
      const created = dryRun
        ? await customersOf(shop).previewImport(customers)
        : await customersOf(shop).import(customers, id, by)
      await members?.write(batch)
      const skipped = customers.filter((_, at) => !created[at]).map(({ email }) => email)
      const erased = await shop.node.erasures.findErased(skipped)
      return batch.map(([line, { email }], at) => {
        if (created[at]) return 'created'
        if (members?.joins(line)) return 'updated'
        const warning = erased.has(email)
          ? erasedWarning
          : 'Customers who have an account already were left as they are.'
        tally.warnings.add('assumption', warning, { handle: '', line })
        return 'unchanged'
      })
    },
  }
}
