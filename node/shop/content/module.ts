import { defineModule } from '#node/core/module.ts'
import { quotesModule } from '#node/shop/quotes/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { ContentService } from './content.ts'

/** The merchant's own pages, and the legal texts among them. */
export const contentModule = defineModule({
  name: 'content',
  needs: [recordsModule, settingsModule, quotesModule],
  create: (_core, { records, settings, quotes }) => ({
    content: new ContentService(records, settings, quotes),
  }),
})
