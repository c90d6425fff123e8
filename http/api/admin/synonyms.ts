import { z } from '@hono/zod-openapi'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
} from '../../../node/shop/catalog/synonyms.ts'
import { productSizeBytesMax } from '../../common/limits.ts'
import { administrator } from '../endpoint.ts'

const synonymsBodySchema = z
  .strictObject({
    groups: z
      .array(z.array(z.string().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
      .max(synonymGroupsMax)
      .openapi({ description: 'Groups of equivalent search terms', example: [['sofa', 'couch', 'settee']] }),
    revision: z.int().min(0).describe('The revision that you last read; initially 0'),
  })
  .openapi('Synonyms')

/** The endpoints that read and replace the search synonyms. */
export const synonymRoutes = [
  administrator('catalog:read').get('/api/admin/synonyms', {
    summary: 'List the search synonyms',
    responses: { 200: synonymsBodySchema },
    handler: ({ shop }) => {
      const { value, revision } = shop.node.settings.read(synonyms)
      return shop.responses.json({ groups: value, revision })
    },
  }),
  administrator('catalog:write').put('/api/admin/synonyms', {
    summary: 'Replace all search synonyms',
    body: synonymsBodySchema,
    bodySizeBytesMax: productSizeBytesMax,
    responses: { 200: synonymsBodySchema },
    problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body: { groups, revision } }) =>
      shop.responses.json({ groups, revision: await shop.node.settings.write(synonyms, groups, revision) }),
  }),
]
