import { defineModule } from '#node/core/module.ts'
import { collectionRecords } from '#node/shop/collections/collection.ts'
import { collectionsModule } from '#node/shop/collections/module.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import { contentModule } from '#node/shop/content/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { followCollection, followPage } from './handles.ts'
import { draftSetting, themeSetting } from './settings.ts'
import { createThemeService } from './themes.ts'

/** The shop's brand, its published theme, and the theme's draft. */
export const themeModule = defineModule({
  name: 'theme',
  needs: [recordsModule, settingsModule, collectionsModule, contentModule],
  create: (_core, { records, settings }) => {
    for (const [kind, follow] of [
      [collectionRecords, followCollection],
      [pageRecords, followPage],
    ] as const)
      records.follow(kind, (batch, from, to) => {
        for (const setting of [themeSetting, draftSetting])
          settings.edit(batch, setting, (fields) => follow(fields, from, to))
      })
    return { themes: createThemeService(records, settings) }
  },
})
