import { z } from '@hono/zod-openapi'
import { pathField, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { addressSchema } from '#util/postal-address.ts'

/** The request fields of a postal address. */
export const addressShape = {
  ...addressSchema.shape,
  address: addressSchema.shape.address.describe(
    'Street and number, or the whole address when the fields below are absent',
  ),
  region: addressSchema.shape.region.describe(
    'State or province: its code, such as `NY`, or its name. The code is stored',
  ),
  country: addressSchema.shape.country.describe(
    'ISO 3166-1, two letters. The other fields must follow this country’s rules',
  ),
  isConfirmed: z
    .boolean()
    .optional()
    .describe('A person has confirmed the address, so an unknown region or postal code is kept. Not stored'),
}
/** The body that saves a postal address. */
export const addressBody = requestObject('Address', { ...addressShape, id: pathField })

/** The response schema of a saved postal address. */
export const addressResponse = responseObject('SavedAddress', { id: z.string(), ...addressSchema.shape })
