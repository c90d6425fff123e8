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
  // Keep the logos' content out of the audit log. They are not secret, but their bytes would be useless to a
  // reader.
  secretFields: ['logo', 'darkLogo', 'favicon'],
}
/** The published theme, except for the fields that are stored in the brand. */
export const themeSetting: Setting<ThemeFields> = {
  name: 'theme',
  schema: themeBody,
  initial: {},
  isDivisible: true,
  isLarge: true,
  // Keep the fonts' content out of the audit log. They are not secret, but their bytes would be useless to a
  // reader.
  secretFields: ['fonts'],
  mapProducts: (fields, map) => mapHandles(fields, 'products', map),
}
/**
 * The fields that staff have changed and not yet published. The audit log records their values only when they
 * are published.
 */
export const draftSetting: Setting<ThemeFields> = {
  ...themeSetting,
  name: 'theme-draft',
  secretFields: 'all',
}

/**
 * Defaults for the brand, which a shop may have from feature level 1. Saving the brand empties this setting.
 */
export const brandDefaultsSetting: Setting<Brand> = { ...brandSetting, name: 'brand-defaults' }
/**
 * The other theme fields that such a shop may have. Unlike `themeSetting`, they refer to products by handle
 * and not by id. Nothing writes this setting anymore.
 */
export const themeDefaultsSetting: Setting<ThemeFields> = {
  name: 'theme-defaults',
  schema: themeBody,
  initial: {},
  isDivisible: true,
  secretFields: 'all',
}
