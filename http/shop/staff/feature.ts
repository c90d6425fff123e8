import { defineFeature } from '#http/core/feature.ts'
import { sensitiveChanges } from '#http/core/routes/sensitive.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { auditFeature } from '#http/shop/audit/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { dashboardNotices } from '#http/shop/dashboard/slots.ts'
import { confirmationFill } from './confirmation.ts'
import { keyRoutes } from './key-api.ts'
import { keyPages } from './key-pages.ts'
import { loginPages } from './login.ts'
import { staffNotices } from './notices.ts'
import { reportChange } from './owner-mails.ts'
import { passkeyScript, relatedOriginsFile } from './passkeys.ts'
import { passwordPages } from './password-pages.ts'
import { peopleRoutes } from './people-api.ts'
import { peoplePages } from './people-pages.ts'
import { profilePages } from './profile.ts'
import { sessionPages } from './sessions.ts'

/** The people who work in the admin, their logins, and API keys. */
export const staffFeature = defineFeature({
  needs: [auditFeature, dashboardFeature],
  routes: [
    peopleRoutes,
    keyRoutes,
    peoplePages,
    profilePages,
    sessionPages,
    keyPages,
    loginPages,
    passwordPages,
    relatedOriginsFile,
  ],
  menu: [
    { section: 'team', position: 25, href: '/admin/staff', label: msg('Staff') },
    { section: 'system', position: 30, href: '/admin/keys', label: msg('API keys') },
    { section: 'team', position: 70, href: '/admin/profile', label: msg('Profile') },
  ],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css')), passkeyScript],
  fills: [
    dashboardNotices.fill({ position: 10, permission: 'system', render: staffNotices }),
    confirmationFill,
    sensitiveChanges.fill({ report: reportChange }),
  ],
})
