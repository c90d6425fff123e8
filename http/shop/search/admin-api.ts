import { z } from '@hono/zod-openapi'
import {
  synonymGroupsMax,
  synonymLengthMax,
  synonymsPerGroupMax,
  synonyms,
} from '../../../node/shop/search/synonyms.ts'
import { productSizeBytesMax } from '../../core/limits.ts'
import { settingEndpoints } from '../../core/routes/setting-endpoints.ts'

const groupsField = z
  .array(z.array(z.string().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
  .max(synonymGroupsMax)
  .openapi({ description: 'Groups of equivalent search terms', example: [['sofa', 'couch', 'settee']] })

/** The endpoints that read and replace the search synonyms. */
export const synonymRoutes = settingEndpoints('/api/admin/synonyms', synonyms, {
  get: { permission: 'catalog:read', summary: 'List the search synonyms' },
  put: {
    permission: 'catalog:write',
    summary: 'Replace all search synonyms',
    bodySizeBytesMax: productSizeBytesMax,
  },
  name: 'Synonyms',
  fields: { groups: groupsField },
  fromJson: ({ groups }) => groups,
  toJson: (groups) => ({ groups }),
})
