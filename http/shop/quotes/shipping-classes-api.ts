/** Reads and replaces the shipping classes. */

import { z } from '@hono/zod-openapi'
import { moneyBody, serializeMoney } from '#http/core/routes/money.ts'
import { revisedEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { replaceSpec } from '#http/core/routes/versions.ts'
import {
  routeSchema,
  routesMax,
  shippingClassesMax,
  shippingClassesSchema,
  shippingClassNameLengthMax,
  shippingClassSchema,
  type ShippingClasses,
} from '#node/shop/quotes/shipping-classes.ts'

const routeBody = z.strictObject({
  method: routeSchema.shape.method.describe('The `name` of a shipping rate, or of an extension’s method'),
  countries: routeSchema.shape.countries.describe('`*` stands for those that no rate of the method lists'),
  surcharge: moneyBody.describe('Added once to an order, and never waived. It may be 0'),
})

const classBody = z.strictObject({
  id: shippingClassSchema.shape.id.describe('What a variant has as its `shippingClass`, such as `bulky`'),
  name: z.string().trim().min(1).max(shippingClassNameLengthMax).describe('For shoppers'),
  routes: z.array(routeBody).max(routesMax).describe('Without any, the class is for pickup only'),
})

/** The endpoints that read and replace the shipping classes. */
export const shippingClassRoutes = revisedEndpoints(
  '/api/admin/shipping-classes',
  {
    read: ({ node }) => node.shippingClasses.read(),
    write: ({ node: { settings, shippingClasses } }, value: ShippingClasses, revision) =>
      revision === null
        ? settings.readModifyWrite(shippingClasses.read, (now) => shippingClasses.write(value, now.revision))
        : shippingClasses.write(value, revision),
  },
  {
    get: { permission: 'settings:read', summary: 'Get the shipping classes' },
    put: {
      permission: 'settings:write',
      summary: 'Replace the shipping classes',
      problems: [...replaceSpec.problems, 'conflict'],
    },
    name: 'ShippingClasses',
    fields: {
      classes: z.array(classBody).max(shippingClassesMax),
      reservedMethods: shippingClassesSchema.shape.reservedMethods
        .default([])
        .describe('The deliveries that only a cart with a class is offered'),
    },
    toJson: ({ classes, reservedMethods }, { node }) => ({
      classes: classes.map((one) => ({
        ...one,
        routes: one.routes.map((route) => ({
          ...route,
          surcharge: serializeMoney(route.surcharge, node.currency.get()),
        })),
      })),
      reservedMethods,
    }),
  },
)
