import { z } from '@hono/zod-openapi'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import { check, invalidRequest } from '../../common/input.ts'
import { readIfMatch } from '../../common/versions.ts'
import type { AppContext } from '../../context.ts'
import { validateMessage } from '../../i18n/check.ts'
import { brandBody, brandSetting, brandSchema, brandSizeBytesMax } from '../../brand/brand.ts'
import type { Brand } from '../../brand/brand.ts'

/** Validates a brand, including its text overrides. @throws `invalid-request`, naming the invalid field */
export function checkBrand(value: unknown): Brand {
  const brand = check(brandBody, value, 'shop')
  const errors = Object.entries(brand.texts ?? {}).flatMap(([name, text]) => {
    const message = validateMessage(name, text)
    return message === null ? [] : [{ path: `texts.${name}`, message }]
  })
  const first = errors[0]
  if (first !== undefined) throw invalidRequest(`shop: ${first.path}: ${first.message}`, errors)
  return brand
}

function brandResponse({ responses: answers, node }: AppContext): Response {
  const { value, revision } = node.settings.read(brandSetting)
  return answers.json(value, 200, { ETag: `"${revision}"` })
}

/** The endpoints that read and replace the branding. */
export const brandRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/shop', {
    summary: 'Name, logo, colours, footer, texts and language of the shop, as the merchant has set them',
    answers: { 200: brandSchema },
    handler: ({ shop }) => brandResponse(shop),
  }),
  administrator.put('/api/admin/shop', {
    summary: 'Replaces them. Every server shows the change within a second',
    headers: z.object({ 'If-Match': z.string().optional() }),
    body: brandBody,
    bodySizeBytesMax: brandSizeBytesMax,
    answers: { 200: brandSchema },
    problems: ['precondition-failed', 'no-primary', 'outcome-unknown', 'conflict'],
    handler: async ({ shop, context, body }) => {
      const { settings } = shop.node
      const revision = readIfMatch(context) ?? settings.read(brandSetting).revision
      await settings.write(brandSetting, checkBrand(body), revision)
      return brandResponse(shop)
    },
  }),
]
