import { z } from '@hono/zod-openapi'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
} from '../../../node/shop/search/synonyms.ts'
import { productSizeBytesMax } from '../../core/limits.ts'
import { administrator, JsonResult } from '../../core/routes/endpoint.ts'
import { requestObject } from '../../core/routes/request-schemas.ts'
import { replaceSetting, replaceSpec, revisionField, toEtagHeader } from '../../core/routes/versions.ts'

const synonymsBodySchema = requestObject('Synonyms', {
  groups: z
    .array(z.array(z.string().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
    .max(synonymGroupsMax)
    .openapi({ description: 'Groups of equivalent search terms', example: [['sofa', 'couch', 'settee']] }),
  revision: revisionField,
})

/** The endpoints that read and replace the search synonyms. */
export const synonymRoutes = [
  administrator('catalog:read').get('/api/admin/synonyms', {
    summary: 'List the search synonyms',
    responses: { 200: synonymsBodySchema },
    handler: ({ shop }) => {
      const { value, revision } = shop.node.settings.read(synonyms)
      return new JsonResult({ groups: value, revision }, toEtagHeader(revision))
    },
  }),
  administrator('catalog:write').put('/api/admin/synonyms', {
    ...replaceSpec,
    summary: 'Replace all search synonyms',
    body: synonymsBodySchema.partial({ revision: true }).openapi('SynonymsInput'),
    bodySizeBytesMax: productSizeBytesMax,
    responses: { 200: synonymsBodySchema },
    handler: (request) => replaceSetting(request, synonyms, request.body.groups),
  }),
]
