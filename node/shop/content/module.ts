import { defineModule } from '../../core/module.ts'
import { quotesModule } from '../quotes/module.ts'
import { recordsModule } from '../records/module.ts'
import { settingsModule } from '../settings/module.ts'
import { ContentService } from './content.ts'

/** The merchant's own pages, and the legal texts among them. */
export const contentModule = defineModule({
  name: 'content',
  needs: [recordsModule, settingsModule, quotesModule],
  create: (_core, { records, settings, quotes }) => ({
    content: new ContentService(records, settings, quotes),
  }),
})
