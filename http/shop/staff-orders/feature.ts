import { defineFeature } from '../../core/feature.ts'
import { staffOrderRoutes } from './api.ts'
import { staffOrderMails } from './mail.ts'
import { staffOrderPages } from './pages.ts'
import { draftStyles } from './view.ts'

/** Orders that staff create, edit and exchange. */
export const staffOrdersFeature = defineFeature({
  routes: [staffOrderRoutes, staffOrderPages],
  assets: [draftStyles],
  mails: staffOrderMails,
})
