import { customersFeature } from '#features/customers/feature.ts'
import { languagesFeature } from '#features/languages/feature.ts'
import { redirectsFeature } from '#features/redirects/feature.ts'
import { remoteImagesFeature } from '#features/remote-images/feature.ts'
import { subscribersFeature } from '#features/subscribers/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { groupsFeature } from '#http/shop/groups/feature.ts'
import { stockFeature } from '#http/shop/stock/feature.ts'
import { importPages, importScript, importSubscribersButton } from './admin/pages.ts'
import { importProblems } from './admin/problems.ts'
import { importRoutes } from './api.ts'
import { getImportJobs } from './jobs.ts'

/** The import of products, stock, customers, redirects and subscribers, and the export of products. */
export const importsFeature = defineFeature({
  needs: [
    addressesFeature,
    catalogFeature,
    customersFeature,
    dashboardFeature,
    groupsFeature,
    languagesFeature,
    redirectsFeature,
    remoteImagesFeature,
    stockFeature,
    subscribersFeature,
  ],
  routes: [importRoutes, importPages],
  menu: [
    {
      section: 'products',
      position: 50,
      href: '/admin/import',
      label: msg('Import'),
      otherPaths: ['/admin/export'],
    },
  ],
  assets: [importScript, appendTo('admin.css', import.meta.resolve('./admin/import.css'))],
  stop: (shop) => getImportJobs(shop).stop(),
  fills: [importProblems, importSubscribersButton],
})
