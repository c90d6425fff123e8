import { z } from '@hono/zod-openapi'
import { addressSchema } from '../../../node/util/postal-address.ts'
import { pathField } from '../../core/routes/request-schemas.ts'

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
}
/** The body that saves a postal address. */
export const addressBody = z.strictObject({ ...addressShape, id: pathField }).openapi('Address')

/** The response schema of a saved postal address. */
export const addressResponse = z.object({ id: z.string(), ...addressSchema.shape }).openapi('SavedAddress')
