import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { revisedEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { storeNameLengthMax, storeSchema, storesMax, type Store } from '#node/shop/stock/stores.ts'
import { text } from '#util/id-schemas.ts'

function read({ node }: AppContext) {
  const { value, revision } = node.stock.readStores()
  return { value: { stores: [...value] }, revision }
}

function write(shop: AppContext, { stores }: { stores: Store[] }, required: number | null): Promise<number> {
  const { settings, stock } = shop.node
  const replace = ({ revision }: { revision: number }) => stock.setStores(stores, revision)
  return required === null
    ? settings.readModifyWrite(() => read(shop), replace)
    : replace({ revision: required })
}

/** The endpoints that read and replace the list of stores. */
export const storeRoutes = revisedEndpoints(
  '/api/admin/stores',
  { read, write },
  {
    get: { permission: 'settings:read', summary: 'Get the stores, each of which has a stock of its own' },
    put: {
      permission: 'settings:write',
      summary: 'Replace the stores. A store with units, open orders or a pickup rate can’t be left out',
      problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    },
    name: 'Stores',
    fields: {
      stores: z
        .array(z.strictObject({ ...storeSchema.shape, name: text().trim().min(1).max(storeNameLengthMax) }))
        .max(storesMax),
    },
  },
)
