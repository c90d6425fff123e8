/** The list of all features that a node serves. */

import { bulkEditsFeature } from '#features/bulk-edits/feature.ts'
import { customersFeature } from '#features/customers/feature.ts'
import { giftCardsFeature } from '#features/gift-cards/feature.ts'
import { importsFeature } from '#features/imports/feature.ts'
import { languagesFeature } from '#features/languages/feature.ts'
import { monthEndFeature } from '#features/month-end/feature.ts'
import { redirectsFeature } from '#features/redirects/feature.ts'
import { remoteImagesFeature } from '#features/remote-images/feature.ts'
import { reportsFeature } from '#features/reports/feature.ts'
import { returnsFeature } from '#features/returns/feature.ts'
import { setupFeature } from '#features/setup/feature.ts'
import { snippetsFeature } from '#features/snippets/feature.ts'
import { staffOrdersFeature } from '#features/staff-orders/feature.ts'
import { subscribersFeature } from '#features/subscribers/feature.ts'
import { combineFeatures } from '#http/core/feature.ts'
import { essentialFeatures } from '#http/features.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { invoicesFeature } from '#http/shop/invoices/feature.ts'
import { searchFeature } from '#http/shop/search/feature.ts'
import { themeFeature } from '#http/shop/theme/feature.ts'

/**
 * The optional features, each under the essential feature that it follows in the list. That place decides
 * where its endpoints appear in the API reference, and where its styles appear in the shared style sheets.
 */
const optionalFeatures = new Map([
  [catalogFeature, [importsFeature, bulkEditsFeature]],
  [searchFeature, [setupFeature]],
  [imagesFeature, [remoteImagesFeature]],
  [cartsFeature, [staffOrdersFeature]],
  [invoicesFeature, [monthEndFeature, reportsFeature, returnsFeature]],
  [accountsFeature, [customersFeature, subscribersFeature, giftCardsFeature]],
  [themeFeature, [languagesFeature, snippetsFeature, redirectsFeature]],
])

/** The essential and the optional features, in order. */
export const features = essentialFeatures.flatMap((feature) => [
  feature,
  ...(optionalFeatures.get(feature) ?? []),
])

/**
 * The combined routes, slots and other parts of all features. An invalid declaration throws here, when the
 * node starts.
 */
export const featureParts = combineFeatures(features)
