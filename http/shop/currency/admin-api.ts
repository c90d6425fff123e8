/** The admin endpoints of the further currencies. None of them can set a bank account. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { administrator, JsonResult } from '#http/core/routes/endpoint.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, pickFields, responseObject } from '#http/core/routes/response-schemas.ts'
import { readIfMatch, replaceSpec, toEtagHeader } from '#http/core/routes/versions.ts'
import { currencyFieldsSchema } from '#node/shop/currency/further.ts'
import { requireFound } from '#util/errors.ts'
import { normalizePercent } from '#util/money.ts'

const path = '/api/admin/currencies'
const { step, less, isEnabled, languages, account } = currencyFieldsSchema.shape
const rate = z.union([z.string().max(20), z.number()]).transform((given) => normalizePercent(String(given)))
const fields = {
  step: step.describe('A price is rounded up to a multiple of `step`, less `less`. In minor units'),
  less,
  isEnabled: isEnabled.describe('Whether shoppers can order in it. At first `true`'),
  languages: languages.describe('The locales whose default currency it is'),
}

const currencyBody = requestObject(
  'CurrencyChange',
  z
    .object({
      rate: rate.describe(
        'For prices: what one unit of the shop’s own currency is worth in this one. ' +
          'Above 0 and below 10,000,000, with at most eight decimals',
      ),
      bookRate: rate.describe('The same, for invoices and reports'),
      ...fields,
      confirm: z.boolean().describe('Accept a rate that differs from the last one by more than a fifth'),
    })
    .partial().shape,
)
const currencyResponse = responseObject('FurtherCurrency', {
  code: z.string(),
  digits: z.int(),
  rate: z.string(),
  bookRate: z.string(),
  ...fields,
  account,
  setAt: z.object({ rate: z.string(), bookRate: z.string() }).describe('When each rate was last entered'),
  isUsed: z.literal(true).optional().describe('Set if it can’t be deleted'),
})

function respond({ node }: AppContext, code: string): JsonResult {
  const found = requireFound(node.currency.findFurther(code), 'the shop has no such currency')
  return new JsonResult(pickFields(currencyResponse, found), toEtagHeader(found.revision))
}

/** The endpoints that list, read, change and delete the further currencies. */
export const currencyRoutes = [
  administrator('settings:read').get(path, {
    summary: 'List the further currencies, including those that are switched off',
    response: createListSchema(currencyResponse),
    handler: ({ shop }) => ({
      items: shop.node.currency.listFurther().map((one) => pickFields(currencyResponse, one)),
      next: null,
    }),
  }),
  administrator('settings:read').get(`${path}/{code}`, {
    summary: 'Get a further currency',
    response: currencyResponse,
    handler: ({ shop, context }) => respond(shop, pathParameter(context, 'code')),
  }),
  administrator('settings:write').patch(`${path}/{code}`, {
    ...replaceSpec,
    summary: 'Change the given fields of a currency. With both rates, `step` and `less`, it adds a new one',
    body: currencyBody,
    response: currencyResponse,
    async handler({ shop, context, body: { confirm: isConfirmed = false, ...change } }) {
      const code = pathParameter(context, 'code')
      await shop.node.currency.put(
        { ...change, code },
        { revision: readIfMatch(context) ?? undefined, isConfirmed },
      )
      return respond(shop, code)
    },
  }),
  administrator('settings:write').delete(`${path}/{code}`, {
    summary: 'Delete a currency that has never been used',
    response: 'Deleted',
    handler: ({ shop, context }) => shop.node.currency.delete(pathParameter(context, 'code')),
  }),
]
