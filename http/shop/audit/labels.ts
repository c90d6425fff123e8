/**
 * Maps the internal names in the audit log to the labels that staff see. A name without a label is shown as
 * it was recorded.
 */

import { html } from 'hono/html'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { statusLabels } from '#http/shop/orders/admin/components.ts'

type Labels = Readonly<Record<string, string>>

/** The labels for the first part of an action's name, such as `order` in `order.refunded`. */
export const nouns: Labels = {
  order: msg('Order'),
  product: msg('Product'),
  stock: msg('Stock'),
  'earlier-cost': msg('Earlier costs'),
  'customer-group': msg('Customer group'),
  discount: msg('Discount code'),
  'gift-card': msg('Gift card'),
  currency: msg('Currency'),
  redirect: msg('Redirect'),
  customer: msg('Customer'),
  subscriber: msg('Subscriber'),
  withdrawal: msg('Withdrawal'),
  payment: msg('Payment'),
  setting: msg('Setting'),
  collection: msg('Collection'),
  page: msg('Page'),
  translation: msg('Translation'),
  snippet: msg('Snippet'),
  webhook: msg('Webhook'),
  'api-key': msg('API key'),
  'join-token': msg('Join token'),
  staff: msg('Staff'),
  login: msg('Login'),
  session: msg('Session'),
  request: msg('Request'),
  export: msg('noun|Export'),
  backup: msg('Backup'),
  cluster: msg('Cluster'),
  review: msg('Review after a restore'),
}
/** The labels for the second part of an action's name, such as `refunded` in `order.refunded`. */
export const verbs: Labels = {
  created: msg('created'),
  updated: msg('changed'),
  edited: msg('items changed'),
  deleted: msg('deleted'),
  imported: msg('imported'),
  counted: msg('counted'),
  received: msg('delivery received'),
  moved: msg('units moved'),
  succeeded: msg('succeeded'),
  confirmed: msg('confirmed'),
  failed: msg('failed'),
  refused: msg('refused'),
  downloaded: msg('downloaded'),
  unsubscribed: msg('unsubscribed'),
  erased: msg('erased'),
  paid: msg('payment recorded'),
  shipped: msg('shipped'),
  collected: msg('collected'),
  cancelled: msg('canceled'),
  refunded: msg('refunded'),
  credited: msg('credited'),
  reopened: msg('reopened'),
  exchanged: msg('exchanged'),
  invoiced: msg('invoice issued'),
  released: msg('released'),
  settled: msg('settled'),
  ended: msg('ended'),
  issued: msg('issued'),
  spent: msg('debited'),
  returned: msg('credited'),
  corrected: msg('corrected'),
  closed: msg('closed'),
  replaced: msg('code replaced'),
  'partially-shipped': msg('partially shipped'),
  'shipment-cancelled': msg('shipment canceled'),
  overshipped: msg('overshipped'),
  'payment-voided': msg('payment voided'),
  'refund-failed': msg('refund voided'),
  'written-off': msg('written off'),
  voided: msg('credit or write-off voided'),
  'return-received': msg('return arrived'),
  'return-waived': msg('return no longer awaited'),
  'hold-overridden': msg('hold overridden'),
  'limit-overridden': msg('limit of stock or code overridden'),
  'members-added': msg('members added'),
  'members-removed': msg('members removed'),
  'note-added': msg('note added'),
  'note-deleted': msg('note deleted'),
  'refund-requested': msg('refund requested'),
  'refund-withdrawn': msg('refund withdrawn'),
  'payment-requested': msg('payment requested'),
}
/** The names of exports, of settings, and of what an erasure removed. */
export const subjects: Labels = {
  orders: msg('Orders'),
  accounts: msg('Customers'),
  redirects: msg('Redirects'),
  addresses: msg('Addresses'),
  invoices: msg('Invoices'),
  withdrawals: msg('Withdrawals'),
  returns: msg('Returns'),
  subscribers: msg('Subscribers'),
  'mailing-list': msg('Mailing list'),
  'month-end': msg('Month-end'),
  reports: msg('Reports'),
  'gift-cards': msg('Gift cards'),
  account: msg('Account'),
  membership: msg('Customer group'),
  checkout: msg('Checkout'),
  stores: msg('Stores'),
  'tax-limits': msg('Tax limit'),
  'invoice-numbers': msg('Invoice numbers'),
  'payment-methods': msg('Payments'),
  mail: msg('Email'),
  'api-keys': msg('API keys'),
  webhooks: msg('Webhooks'),
  staff: msg('Staff'),
  collections: msg('Collections'),
  alerts: msg('Alerts'),
  brand: msg('Storefront'),
  theme: msg('Theme'),
  'theme-draft': msg('Unpublished theme'),
  pages: msg('Pages'),
  legal: msg('Legal pages'),
  snippets: msg('Snippets'),
  synonyms: msg('Synonyms'),
  backorders: msg('Backorders'),
  stock: msg('Stock'),
}
/** The labels for the kinds of actor that are not people. */
export const actorKinds: Labels = {
  key: msg('API key'),
  'admin-token': msg('Admin token'),
  extension: msg('Extension'),
}

const fields: Labels = {
  status: msg('Status'),
  total: msg('Total'),
  paid: msg('Paid'),
  refunded: msg('Refunded'),
  credited: msg('Credited'),
  invoice: msg('Invoice'),
  items: msg('Items'),
  bookRate: msg('Rate for the books'),
  step: msg('Step between prices'),
  less: msg('Below each step'),
  quantity: msg('Quantity'),
  unitPrice: msg('Price'),
  price: msg('Price'),
  title: msg('Title'),
  description: msg('Description'),
  tracking: msg('Tracking number'),
  shipment: msg('Shipment'),
  carrier: msg('Carrier'),
  contact: msg('Customer'),
  name: msg('Name'),
  text: msg('Text'),
  heading: msg('Heading'),
  home: msg('Home page'),
  collections: msg('Collections'),
  products: msg('Products'),
  customers: msg('Customers'),
  redirects: msg('Redirects'),
  target: msg('Redirect to'),
  published: msg('Published'),
  role: msg('Role'),
  email: msg('Email address'),
  invitation: msg('Invitation valid until'),
  passkeys: msg('Passkeys'),
  by: msg('Created by'),
  address: msg('Address'),
  omitted: msg('Earlier attempts without an entry'),
  password: msg('Password'),
  bankTransfer: msg('Bank transfer'),
  isOnInvoice: msg('On invoice'),
  onDelivery: msg('Payment on delivery'),
  iban: msg('IBAN'),
  accountHolder: msg('Account holder'),
  senderAddress: msg('Sender address'),
}
const statuses: Labels = { ...statusLabels, placed: msg('Placed') }

/** Returns the translated label of a name, or the name. */
export function label(labels: Labels, name: string): string {
  return Object.hasOwn(labels, name) ? t(labels[name]!) : name
}

/**
 * Renders the path of a field, such as "Items › Mug › Price" for `items.Mug.unitPrice`. A segment without a
 * label, such as a product's name or an API field name, is shown as code.
 */
export function fieldHtml(field: string): Html {
  const names = field.replace(/^tracking\.(?=\d)/, 'shipment.').split('.')
  const nameHtml = (name: string): Html =>
    Object.hasOwn(fields, name) ? html`<span>${label(fields, name)}</span>` : html`<code>${name}</code>`
  return html`${names.map((name, index) => html`${index !== 0 && ' › '}${nameHtml(name)}`)}`
}

/**
 * Returns the label under which the admin shows a recorded value. Only an order's `status` has labels; other
 * values are returned unchanged.
 */
export function nameValue(field: string, value: string): string {
  return field === 'status' ? label(statuses, value) : value
}
