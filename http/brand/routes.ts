/** Reads and changes how the shop looks. */
import { z } from '@hono/zod-openapi'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import { check, invalidRequest } from '../kit/input.ts'
import { numberToMatch } from '../kit/versions.ts'
import type { Shop } from '../shop.ts'
import { textProblem } from '../words/check.ts'
import { brandBody, brandPreference, brandSchema, brandSizeBytesMax } from './brand.ts'
import type { Brand } from './brand.ts'

/** Fault `invalid-request` names the field, and says what is wrong with a text. */
export function checkBrand(value: unknown): Brand {
  const brand = check(brandBody, value, 'shop')
  const errors = Object.entries(brand.texts ?? {}).flatMap(([name, text]) => {
    const message = textProblem(name, text)
    return message === null ? [] : [{ path: `texts.${name}`, message }]
  })
  const first = errors[0]
  if (first !== undefined) throw invalidRequest(`shop: ${first.path}: ${first.message}`, errors)
  return brand
}

function brandAnswer({ answers, replica }: Shop): Response {
  const { value, revision } = replica.preferences.read(brandPreference)
  return answers.json(value, 200, { ETag: `"${revision}"` })
}

export const brandRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/shop', {
    summary: 'Name, logo, colours, footer, texts and language of the shop, as the merchant has set them',
    answers: { 200: brandSchema },
    handler: ({ shop }) => brandAnswer(shop),
  }),
  administrator.put('/api/admin/shop', {
    summary: 'Replaces them. Every server shows the change within a second',
    headers: z.object({ 'If-Match': z.string().optional() }),
    body: brandBody,
    bodySizeBytesMax: brandSizeBytesMax,
    answers: { 200: brandSchema },
    problems: ['precondition-failed', 'no-primary', 'outcome-unknown', 'conflict'],
    handler: async ({ shop, context, body }) => {
      const { preferences } = shop.replica
      const revision = numberToMatch(context) ?? preferences.read(brandPreference).revision
      await preferences.write(brandPreference, checkBrand(body), revision)
      return brandAnswer(shop)
    },
  }),
]
