/** The settings that hold the brand and the theme. */

import type { Setting } from '#node/shop/settings/setting.ts'
import { mapHandles } from './handles.ts'
import { brandSchema, type Brand } from './schema/brand.ts'
import { themeBody, type ThemeFields } from './schema/theme.ts'

/** The brand that staff have set. */
export const brandSetting: Setting<Brand> = {
  name: 'brand',
  schema: brandSchema,
  initial: {},
  isDivisible: true,
  // Their bytes would tell a reader nothing.
  secretFields: ['logo', 'darkLogo', 'favicon'],
}
/** The fields that staff have published, except those that the brand stores. */
export const themeSetting: Setting<ThemeFields> = {
  name: 'theme',
  schema: themeBody,
  initial: {},
  isDivisible: true,
  isLarge: true,
  // Their bytes would tell a reader nothing.
  secretFields: ['fonts'],
  mapProducts: (fields, map) => mapHandles(fields, 'products', map),
}
/** The fields that staff have changed and not yet published. Publishing records their values. */
export const draftSetting: Setting<ThemeFields> = {
  ...themeSetting,
  name: 'theme-draft',
  secretFields: 'all',
}

/** The brand that the flag `--theme` of 1.0.0-rc.3 has stored. Saving the brand empties this setting. */
export const brandDefaultsSetting: Setting<Brand> = { ...brandSetting, name: 'brand-defaults' }
/** The other fields that `--theme` has stored. They name products by handle. Nothing writes them anymore. */
export const themeDefaultsSetting: Setting<ThemeFields> = {
  name: 'theme-defaults',
  schema: themeBody,
  initial: {},
  isDivisible: true,
  secretFields: 'all',
}
