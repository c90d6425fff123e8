import { defineFeature } from '#http/core/feature.ts'
import { languageProviders } from '#http/core/languages.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { translateJson } from './catalog-json.ts'
import { listPublished, select, splitPath } from './language.ts'
import { switcher } from './switcher.ts'

/** The feature that serves the storefront in several languages, each below its own prefix, such as `/fr`. */
export const languagesFeature = defineFeature({
  needs: [catalogFeature],
  routes: [],
  assets: [appendTo('shop.css', new URL('./storefront.css', import.meta.url))],
  fills: [languageProviders.fill({ splitPath, listPublished, translateJson, select }), switcher],
})
