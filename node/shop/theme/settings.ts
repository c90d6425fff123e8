/** The settings that hold the brand and the theme. */

import type { Setting } from '../settings/setting.ts'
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
/** The brand that was last read from the `--theme` directory. */
export const brandDefaultsSetting: Setting<Brand> = { ...brandSetting, name: 'brand-defaults' }

/** The fields that the `--theme` directory has set. They name products as its files do, by handle. */
export const themeDefaultsSetting: Setting<ThemeFields> = {
  name: 'theme-defaults',
  schema: themeBody,
  initial: {},
  isDivisible: true,
  isLarge: true,
  secretFields: 'all',
}
/** The fields that staff have published, except those that the brand stores. */
export const themeSetting: Setting<ThemeFields> = {
  ...themeDefaultsSetting,
  name: 'theme',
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
