import { defineModule } from '#node/core/module.ts'
import { collectionsModule } from '#node/shop/collections/module.ts'
import { contentModule } from '#node/shop/content/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { ThemeService } from './themes.ts'

/** The shop's brand, its published theme, and the theme's draft. */
export const themeModule = defineModule({
  name: 'theme',
  needs: [recordsModule, settingsModule, collectionsModule, contentModule],
  create: (_core, { records, settings }) => ({ themes: new ThemeService(records, settings) }),
})
