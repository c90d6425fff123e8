import { defineFeature } from '#http/core/feature.ts'
import { languageProviders } from '#http/core/languages.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { themeFeature } from '#http/shop/theme/feature.ts'
import { importPages } from './admin/import.ts'
import { keepPage } from './admin/keeping.ts'
import { languagePages, legalNotices, listPath } from './admin/languages.ts'
import { editNotices, keptNotices, outdatedNotices, productTranslations } from './admin/notices.ts'
import { textPages } from './admin/texts.ts'
import { languageRoutes } from './api.ts'
import { translateJson } from './catalog-json.ts'
import { translationCopies } from './copies.ts'
import { listPublished, loadSearches, select, splitPath } from './language.ts'
import { switcher } from './switcher.ts'

/** The feature that serves the storefront in several languages, each below its own prefix, such as `/fr`. */
export const languagesFeature = defineFeature({
  needs: [catalogFeature, contentFeature, dashboardFeature, themeFeature],
  routes: [languageRoutes, languagePages, textPages, importPages, [keepPage]],
  menu: [{ section: 'store', position: 55, href: listPath, label: msg('Languages') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin/admin.css'))],
  fills: [
    languageProviders.fill({ splitPath, listPublished, translateJson, select }),
    switcher,
    legalNotices,
    outdatedNotices,
    editNotices,
    keptNotices,
    productTranslations,
    translationCopies,
  ],
  start: loadSearches,
})
