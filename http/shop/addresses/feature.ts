import { defineFeature } from '#http/core/feature.ts'
import { addressScript } from './address.ts'

/** The rules, forms and labels of postal addresses. */
export const addressesFeature = defineFeature({
  routes: [],
  assets: [addressScript],
})
