import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { settingPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { backorderDaysMax, backorderSchema, backorderSetting } from '#node/shop/stock/backorders.ts'

/** The endpoints that read and replace the backorder settings. */
export const backorderRoutes = settingEndpoints('/api/admin/backorders', backorderSetting, {
  get: { permission: 'settings:read', summary: 'Get the backorder settings' },
  put: { permission: 'settings:write', summary: 'Replace the backorder settings' },
  name: 'BackorderSettings',
  fields: backorderSchema.shape,
})

/** The admin page of the backorder settings. */
export const backorderPages = settingPages(backorderSetting, {
  route: { path: '/admin/backorders', read: 'settings:read', write: 'settings:write' },
  noun: msg('backorder settings'),
  inputs: (input) => ({
    shipsWithinDays: input.integer(t('Expected to ship within (days)'), 1, backorderDaysMax, {
      hint: t('The product page and the product feed show the date. Google requires one.'),
    }),
  }),
  layout: (fields) =>
    section(
      t('Backorders'),
      Object.values(fields),
      t('A variant with “Sell when out of stock” is on backorder once its stock is gone.'),
    ),
})
