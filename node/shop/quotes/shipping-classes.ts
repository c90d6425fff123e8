/** Shipping classes: an item with a class travels only by the class's routes, and adds their surcharge. */

import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { shippingClassIdSchema } from '#node/shop/catalog/variant.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceFee } from '#node/shop/currency/prices.ts'
import { text } from '#util/id-schemas.ts'
import { priceAmountSchema } from '#util/money.ts'
import { isDelivery, type Method, type MethodFilter } from './method-filters.ts'
import { countryOrOthersSchema, otherCountries } from './places.ts'
import { shippingMethodLengthMax, shippingRatesMax, type ShippingRate } from './shipping.ts'

/** The most shipping classes. */
export const shippingClassesMax = 20
/** Longest name of a shipping class, in characters. */
export const shippingClassNameLengthMax = 60
/** The most routes of a class. */
export const routesMax = 50

const methodSchema = text().min(1).max(shippingMethodLengthMax)

export const routeSchema = z.object({
  /** The name of a shipping method. The route covers all its tiers. */
  method: methodSchema,
  /** `*` stands for the countries that no rate of the method lists, or for an extension's method, no rate. */
  countries: z.array(countryOrOthersSchema).min(1, 'must have at least one country').max(300),
  surcharge: priceAmountSchema,
})
/** A method by which a class may travel to some countries, and what that adds to the method's price. */
export type Route = z.infer<typeof routeSchema>

export const shippingClassSchema = z.object({
  /** Variants and the lines of orders refer to it, so it outlasts a new name. */
  id: shippingClassIdSchema,
  name: text().min(1).max(shippingClassNameLengthMax),
  routes: z.array(routeSchema).max(routesMax),
})
/** A kind of goods that can't travel like the others, such as bulky or dangerous ones. */
export type ShippingClass = z.infer<typeof shippingClassSchema>

export const shippingClassesSchema = z.object({
  classes: z.array(shippingClassSchema).max(shippingClassesMax),
  /** The deliveries that only a cart with a class is offered. */
  reservedMethods: z.array(methodSchema).max(shippingRatesMax),
})
/** The shop's shipping classes. */
export type ShippingClasses = z.infer<typeof shippingClassesSchema>

/** The classes of a shop that has none. */
export const noShippingClasses: ShippingClasses = { classes: [], reservedMethods: [] }

export const surchargeSchema = z.object({ shippingClass: text(), name: text(), amount: z.int() })
/** What a class adds to an order's shipping, with the name that the class had then. */
export type Surcharge = z.infer<typeof surchargeSchema>

/** Returns the sum of surcharges. */
export function sumSurcharges(surcharges: readonly Surcharge[] = []): number {
  return sumBy(surcharges, ({ amount }) => amount)
}

/** Returns the route by which a class travels to a country with a method, if it has one. */
function findRoute(
  { routes }: Pick<ShippingClass, 'routes'>,
  rates: readonly ShippingRate[],
  method: string,
  country: string,
): Route | undefined {
  const findTo = (place: string) =>
    routes.find((route) => route.method === method && route.countries.includes(place))
  const isListed = (): boolean => {
    const tiers = rates.filter(({ name }) => name === method)
    return (tiers.length > 0 ? tiers : rates.filter(isDelivery)).some(({ countries }) =>
      countries.includes(country),
    )
  }
  return findTo(country) ?? (findTo(otherCountries) && !isListed() ? findTo(otherCountries) : undefined)
}

/** A line of a cart. Its class is set only if it needs shipping. */
type ClassedLine = { readonly shippingClass?: string | undefined; readonly isGift?: true | undefined }

/** The shop's classes and rates, and where an order goes. */
export type Journey = {
  readonly classes: ShippingClasses
  readonly rates: readonly ShippingRate[]
  readonly country: string | undefined
  readonly currency: SellingCurrency | undefined
}

/** What the classes of a cart's paid lines mean for its methods. */
export type Routing = MethodFilter & {
  readonly hasClass: boolean
  readonly classIds: ReadonlySet<string>
  /** Returns the surcharges above 0, in the order of the classes. A class without a route adds none. */
  readonly listSurcharges: (method: Method) => Surcharge[]
  /** Returns whether a method takes one more class at no further cost. */
  readonly takesFree: (method: Method, shippingClass: string) => boolean
}

/** Returns the routing of a cart. A class that was deleted since an order was placed restricts nothing. */
export function routeLines(lines: readonly ClassedLine[], journey: Journey): Routing {
  const { classes, rates, country = '', currency } = journey
  const ids = new Set<string>()
  for (const { shippingClass, isGift } of lines) if (shippingClass && !isGift) ids.add(shippingClass)
  const present = classes.classes.filter(({ id }) => ids.has(id))
  const known = new Map<string, (Route | undefined)[]>()
  const listRoutes = ({ name }: Method) =>
    known.getOrInsertComputed(name, () => present.map((one) => findRoute(one, rates, name, country)))
  return {
    reason: 'shipping-class',
    hasClass: present.length > 0,
    classIds: ids,
    allows: (method) =>
      !isDelivery(method) ||
      (present.length === 0
        ? !classes.reservedMethods.includes(method.name)
        : !listRoutes(method).includes(undefined)),
    listRefused: (method) => {
      const lacking = present.filter((_one, at) => isDelivery(method) && !listRoutes(method)[at])
      return lines.flatMap(({ shippingClass, isGift }, line) =>
        !isGift && lacking.some(({ id }) => id === shippingClass) ? line : [],
      )
    },
    listSurcharges: (method) =>
      (isDelivery(method) ? listRoutes(method) : []).flatMap((route, at) => {
        const { id, name } = present[at]!
        const amount = priceFee(route?.surcharge ?? 0, { currency })
        return amount === 0 ? [] : { shippingClass: id, name, amount }
      }),
    takesFree: (method, id) => {
      const added = classes.classes.find((one) => one.id === id)
      const route = added && findRoute(added, rates, method.name, country)
      return !isDelivery(method) || (route !== undefined && (route.surcharge === 0 || ids.has(id)))
    },
  }
}
