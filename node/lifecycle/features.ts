/** The list of all features that a node serves. */

import { combineFeatures } from '#http/core/feature.ts'
import { essentialFeatures } from '#http/features.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { bulkEditsFeature } from '#http/shop/bulk-edits/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { customersFeature } from '#http/shop/customers/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { importsFeature } from '#http/shop/imports/feature.ts'
import { invoicesFeature } from '#http/shop/invoices/feature.ts'
import { monthEndFeature } from '#http/shop/month-end/feature.ts'
import { redirectsFeature } from '#http/shop/redirects/feature.ts'
import { remoteImagesFeature } from '#http/shop/remote-images/feature.ts'
import { searchFeature } from '#http/shop/search/feature.ts'
import { setupFeature } from '#http/shop/setup/feature.ts'
import { snippetsFeature } from '#http/shop/snippets/feature.ts'
import { staffOrdersFeature } from '#http/shop/staff-orders/feature.ts'
import { subscribersFeature } from '#http/shop/subscribers/feature.ts'
import { themeFeature } from '#http/shop/theme/feature.ts'
import { withdrawalsFeature } from '#http/shop/withdrawals/feature.ts'

/**
 * The optional features, each under the essential feature that it follows in the list. That place decides
 * where its endpoints appear in the API reference, and where its styles appear in the shared style sheets.
 */
const optionalFeatures = new Map([
  [catalogFeature, [importsFeature, bulkEditsFeature]],
  [searchFeature, [setupFeature]],
  [imagesFeature, [remoteImagesFeature]],
  [cartsFeature, [staffOrdersFeature]],
  [invoicesFeature, [monthEndFeature, withdrawalsFeature]],
  [accountsFeature, [customersFeature, subscribersFeature]],
  [themeFeature, [snippetsFeature, redirectsFeature]],
])

/** The essential and the optional features, in order. */
export const features = essentialFeatures.flatMap((feature) => [
  feature,
  ...(optionalFeatures.get(feature) ?? []),
])

/** The parts of all features. A mistake in them stops the node at its start. */
export const featureParts = combineFeatures(features)
