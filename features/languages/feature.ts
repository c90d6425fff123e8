import { defineFeature } from '#http/core/feature.ts'
import { languageProviders } from '#http/core/languages.ts'
import { select, splitPath } from './language.ts'

/** The feature that serves the storefront in several languages, each below its own prefix, such as `/fr`. */
export const languagesFeature = defineFeature({
  routes: [],
  fills: [languageProviders.fill({ splitPath, select })],
})
