/**
 * The contents of the large shop. Each row is a function of its number, so the benchmark knows what it can
 * find.
 */

import { hash } from 'node:crypto'
import { cycle, words } from '#bench/shop.ts'
import type { AccountRecord } from '#node/shop/accounts/account.ts'
import type { ProductChange } from '#node/shop/catalog/product.ts'
import { dayMs } from '#util/durations.ts'
import type { Handle, OrderId, Sku, UserId, VariantId } from '#util/ids.ts'

/** How many rows of each kind the shop has. `expiredGuests` are among the `carts`. */
export type Size = ReturnType<typeof toSize>

const firstNames = 'Ada Bo Chen Dara Emil Fatima Gus Hana Ivo José Kim Lena Mia Noor Omar Pia Zoë'.split(' ')
const syllables = 'al ber cor dan el fen gar hol is jan kov lin mar nor ol pet ros sun tan'.split(' ')
const domains = ['example.com', 'example.org', 'mail.example.net']

/** Returns the size of a shop with this many orders. */
export function toSize(orders: number) {
  const share = (fraction: number): number => Math.ceil(orders * fraction)
  return { orders, carts: orders, accounts: share(0.3), products: share(0.1), expiredGuests: share(0.1) }
}

/** Returns 32 hexadecimal digits that look random. */
export function toHex(kind: string, number: number): string {
  return hash('md5', `${kind} ${number}`, 'hex')
}

/** Returns a number below `bound` that looks unrelated to `number`. */
function scatter(number: number, bound: number): number {
  return (Math.imul(number + 1, 0x9e3779b1) >>> 4) % bound
}

function toAccountId(number: number): UserId {
  return `a${toHex('account', number)}` as UserId
}

function toGuestId(number: number, atMs: number): UserId {
  return `g${Math.floor(atMs / dayMs)}-${toHex('guest', number).slice(0, 24)}` as UserId
}

function toPerson(number: number): { name: string; email: string } {
  const family = [1, 19, 361, 6_859].map((unit) => cycle(syllables, Math.floor(number / unit))).join('')
  return {
    name: `${cycle(firstNames, number)} ${family.charAt(0).toUpperCase()}${family.slice(1)}`,
    email: `${family}.${number}@${cycle(domains, number)}`,
  }
}

function toTitle(number: number): string {
  return `${cycle(words, number)} ${cycle(words, scatter(number, 1_000))} ${number}`
}

function toPrice(number: number): number {
  return 499 + 100 * scatter(number, 200)
}

/** Returns the SKU of a product's small variant. */
export function toSku(product: number): Sku {
  return `SKU-${product}-S` as Sku
}

/** Returns the id of a product's variant. */
export function toVariantId(product: number, size = 'S'): VariantId {
  return `var_${product}_${size}` as VariantId
}

/** Returns the change that creates `product-NUMBER`, which has two variants. */
export function createProduct(number: number): ProductChange {
  const text = Array.from({ length: 40 }, (_, position) => cycle(words, scatter(40 * number + position, 997)))
  const price = { amount: toPrice(number), currency: 'USD' }
  const sizes = ['S', 'L']
  return {
    op: 'replace',
    handle: `product-${number}` as Handle,
    fields: {
      title: toTitle(number),
      description: `<p>${text.join(' ')}</p>`,
      vendor: `Vendor ${scatter(number, 199)}`,
      category: `Category ${scatter(number, 47)}`,
      tags: text.slice(0, 2),
      images: [{ src: `https://example.com/${number}.jpg`, alt: '' }],
      status: 'active',
      options: [{ name: 'Size', values: sizes }],
      variants: sizes.map((Size) => ({
        id: toVariantId(number, Size),
        sku: `SKU-${number}-${Size}` as Sku,
        title: Size,
        options: { Size },
        price,
      })),
    },
  }
}

/** Returns an account. No password matches its hash. */
export function createAccount(number: number, createdAt: string): AccountRecord {
  const salt = toHex('salt', number).slice(0, 22)
  const passwordHash = `scrypt$15$8$3$${salt}$${hash('sha256', `${number}`, 'base64url')}`
  return { id: toAccountId(number), ...toPerson(number), passwordHash, createdAt }
}

/**
 * Returns what a shopper orders. The orders span the year before `nowMs`, guests place every other one, and
 * one in 50 is refused.
 */
export function createIntent(number: number, size: Size, nowMs: number) {
  const atMs = nowMs - Math.ceil(365 * dayMs * (1 - number / size.orders))
  const isGuest = number % 2 === 1
  const person = isGuest ? size.accounts + number : scatter(number, size.accounts)
  const { name, email } = toPerson(person)
  const lines = Array.from({ length: number % 3 === 0 ? 2 : 1 }, (_, position) => {
    const product = scatter(2 * number + position, size.products)
    const title = `${toTitle(product)} – S`
    return {
      variant: toVariantId(product),
      sku: toSku(product),
      title,
      quantity: 1,
      unitPrice: toPrice(product),
    }
  })
  const address = `${1 + (person % 200)} ${cycle(words, person)} Street`
  return {
    id: `o${toHex('order', number)}` as OrderId,
    user: isGuest ? toGuestId(-number, atMs) : toAccountId(person),
    bodyHash: toHex('body', number),
    currency: 'USD',
    lines,
    catalogVersion: 1,
    tags: lines.map((_, position) => `k:${toHex(`tag ${position}`, number).slice(0, 24)}`),
    dots: [],
    cartHash: '',
    verdict: number % 50 === 49 ? 'cart-changed' : 'agreed',
    createdAtMs: atMs,
    contact: {
      name,
      email,
      address,
      postalCode: `${10_000 + (person % 89_989)}`,
      city: `${cycle(syllables, person)}ton`,
      region: 'NY',
      country: 'US',
    },
    ...(number % 10 === 0 ? { note: `Leave it at the ${cycle(words, person)} door.` } : {}),
  }
}

/**
 * Returns the owner of a cart: first the guests that are due for deletion, then the accounts, then this
 * month's guests.
 */
export function toCartUser(number: number, size: Size, nowMs: number): UserId {
  if (number < size.expiredGuests) return toGuestId(number, nowMs - (40 + (number % 5)) * dayMs)
  const account = number - size.expiredGuests
  return account < size.accounts ? toAccountId(account) : toGuestId(number, nowMs - (number % 28) * dayMs)
}
