import { defineModule } from '../../core/module.ts'
import { collectionsModule } from '../collections/module.ts'
import { contentModule } from '../content/module.ts'
import { recordsModule } from '../records/module.ts'
import { settingsModule } from '../settings/module.ts'
import { ThemeService } from './themes.ts'

/** The shop's brand, its published theme, and the theme's draft. */
export const themeModule = defineModule({
  name: 'theme',
  needs: [recordsModule, settingsModule, collectionsModule, contentModule],
  create: (_core, { records, settings }) => ({ themes: new ThemeService(records, settings) }),
})
