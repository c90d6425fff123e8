/**
 * The API endpoints and the admin form that configure how invoices and credit notes are numbered: the prefix
 * and the first number of each series.
 */

import { z } from '@hono/zod-openapi'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { singletonEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { replaceSpec } from '#http/core/routes/versions.ts'
import { introText } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { asPair, section } from '#http/core/ui/forms/fields.ts'
import { Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { firstNumberMax, prefixLengthMax, prefixSchema } from '#node/shop/invoices/numbering.ts'

/**
 * Normalizes a typed prefix of invoice numbers: converts it to upper case, and removes a trailing hyphen,
 * because one is added when a number is formatted.
 */
function normalizePrefix(typed: string): string {
  return typed
    .trim()
    .replace(/-$/, '')
    .replace(/[a-z]/g, (letter) => letter.toUpperCase())
}

const prefixField = z.string().max(100).overwrite(normalizePrefix).pipe(prefixSchema)
const seriesBody = z.strictObject({
  prefix: prefixField.describe(`Up to ${prefixLengthMax} letters, digits and hyphens, such as \`RE-2027\``),
  firstNumber: z.int().min(1).max(firstNumberMax).default(1).describe('Of a prefix that has no document yet'),
})
const seriesResponse = z.object({ prefix: z.string(), firstNumber: z.int() })

/** The endpoints that read and replace the numbering. */
export const numberingRoutes = singletonEndpoints('/api/admin/invoice-numbers', {
  get: {
    permission: 'settings:read',
    summary: 'Get the prefixes and first numbers of invoices and credit notes',
    problems: ['no-primary'],
  },
  put: {
    permission: 'settings:write',
    summary: 'Replace the prefixes and first numbers. A series that has a document can only be continued',
    problems: ['conflict', ...replaceSpec.problems],
  },
  body: z.strictObject({
    invoices: seriesBody,
    creditNotes: seriesBody,
    next: z.unknown().optional().describe('Ignored in a request'),
  }),
  response: responseObject('InvoiceNumbers', {
    invoices: seriesResponse,
    creditNotes: seriesResponse,
    next: z.object({ invoices: z.string(), creditNotes: z.string() }).describe('The next documents’ numbers'),
  }),
  read: ({ node }) => node.invoices.getNumbering(),
  write: ({ shop, body: { invoices, creditNotes } }, ifMatch) =>
    shop.node.invoices.setNumbering({ invoices, creditNotes }, ifMatch ?? undefined),
  serialize: ({ value, next }) => ({ ...value, next }),
})

function seriesInput(input: InputTypes, kind: string) {
  const wrong = new Invalid(t('Use letters from A to Z, digits and hyphens, such as RE-2027.'))
  const parts = {
    prefix: input
      .text(t('Prefix'), { name: `${kind}Prefix`, lengthMax: prefixLengthMax })
      .convert<string>((typed) => prefixField.safeParse(typed).data ?? wrong, String),
    firstNumber: input.integer(t('First number'), 1, firstNumberMax, {
      name: `${kind}FirstNumber`,
      errorPath: new RegExp(`^${kind}\\.`),
    }),
  }
  return input.group(parts, asPair)
}

/**
 * The admin page that edits the numbering. It shows the next numbers, so that the merchant notices a mistake
 * before an invoice is issued with it.
 */
export const numberingPages = editPages({
  route: {
    path: '/admin/checkout/invoice-numbers',
    listPath: '/admin/checkout',
    donePath: '/admin/checkout/invoice-numbers?done=saved',
    read: 'settings:read',
    write: 'settings:write',
  },
  noun: msg('settings'),
  load: ({ shop }) => shop.node.invoices.getNumbering(),
  inputs: (input) => ({
    invoices: seriesInput(input, 'invoices'),
    creditNotes: seriesInput(input, 'creditNotes'),
  }),
  save: (numbering, { shop, revision }) => shop.node.invoices.setNumbering(numbering, revision),
  layout: (fields, { stored: { next } }) => ({
    title: t('Invoice numbers'),
    listLabel: t('Checkout'),
    intro: introText(
      t(
        'If you move in from another system, enter its prefix and the number after its last one. You can correct both until a document has that prefix. From then on, its numbers continue without gaps.',
      ),
    ),
    fields: [
      section(t('Invoices'), fields.invoices, t('The next number is {number}.', { number: next.invoices })),
      section(
        t('Credit notes'),
        fields.creditNotes,
        t('The next number is {number}.', { number: next.creditNotes }),
      ),
    ],
  }),
})
