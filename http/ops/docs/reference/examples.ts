/** Makes up an example for a schema. A schema's own `example` comes first, so add one where this guesses badly. */

import { clamp } from 'es-toolkit/math'
import { toShape, type ApiDocument, type Schema, type Shape } from './document.ts'

const orderId = 'o3f2a9c41d07b4e6a8c15f0b9d2e7a634'
const byFormat: Readonly<Record<string, string>> = {
  'date-time': '2027-01-15T09:30:00.000Z',
  date: '2027-01-15',
  'idn-email': 'ada@example.com',
}

/** Values for the fields whose names the API uses in one sense. */
const byName = new Map<string, string | number>(
  Object.entries({
    amount: 4_900,
    digits: 2,
    currency: 'USD',
    country: 'US',
    region: 'OR',
    postalCode: '97205',
    city: 'Portland',
    email: 'ada@example.com',
    password: 'correct horse battery staple',
    locale: 'de',
    language: 'de',
    handle: 'linen-shirt',
    sku: 'SHIRT-M',
    order: orderId,
    node: 'n1',
    url: 'https://example.com/',
    src: 'https://example.com/shirt.jpg',
    href: '/products/linen-shirt',
    month: '2027-01',
    year: '2027',
    rate: '19',
  }),
)

/** Texts for fields with a pattern. The first one that fits is used. */
const patterned = [
  ...'example US USD de 1 2027 2027-01 610910 #1c5d57 1-of-2 Size:M body.woff2 https://example.com/'.split(
    ' ',
  ),
  orderId,
]

function fits(text: string, { pattern = '', minLength = 0, maxLength = Infinity }: Shape): boolean {
  return text.length >= minLength && text.length <= maxLength && new RegExp(pattern, 'u').test(text)
}

function toText(shape: Shape, name: string): string {
  const placeholder = name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase() || 'TEXT'
  const known = [byFormat[shape.format ?? ''], byName.get(name)].filter((text) => typeof text === 'string')
  const candidates = [...known, placeholder.padEnd(shape.minLength ?? 0, '_'), ...patterned]
  return candidates.find((text) => fits(text, shape)) ?? placeholder
}

/**
 * Returns a value that a schema allows. An object gets its required fields and those with an example, or else
 * its first field. A text that nothing is known about is its field's name in capitals.
 */
export function createExample(document: ApiDocument, schema: Schema, name = ''): unknown {
  const create = (shape: Shape, field: string): unknown => {
    const { types, properties = {}, required = [], minimum = -Infinity, maximum = Infinity } = shape
    if (shape.example !== undefined) return shape.example
    if (shape.choices !== undefined) return create(shape.choices[0]!, field)
    if (shape.enum !== undefined) return shape.enum[0]
    if (field === 'next' && types.includes('null')) return null
    switch (types.find((type) => type !== 'null')) {
      case 'object': {
        const fields = Object.entries(properties)
        const wanted = fields.filter(([key, { example }]) => required.includes(key) || example !== undefined)
        const shown = wanted.length > 0 ? wanted : fields.slice(0, 1)
        return Object.fromEntries(shown.map(([key, part]) => [key, createExample(document, part, key)]))
      }
      case 'array': {
        const length = Math.min(shape.minItems || 1, shape.maxItems ?? Infinity)
        return Array.from({ length }, () => createExample(document, shape.items ?? {}, field))
      }
      case 'integer':
      case 'number':
        return clamp(Number(byName.get(field) ?? shape.default ?? 1), minimum, maximum)
      case 'boolean':
        return shape.default ?? false
      default:
        return toText(shape, field)
    }
  }
  return create(toShape(document, schema), name)
}
