import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { keyPages } from './admin.ts'
import { keyRoutes } from './api.ts'
import { loginPages } from './login.ts'

/** API keys, and the login to the admin. */
export const staffFeature = defineFeature({
  routes: [keyRoutes, keyPages, loginPages],
  menu: [{ section: 'system', position: 30, href: '/admin/keys', label: 'API keys' }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
})
