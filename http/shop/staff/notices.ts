import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import { linkTo, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { isOrphaned } from './actions.ts'

/**
 * Renders warnings about staff matters that need an owner's action: creating the first owner account,
 * confirming the staff and the keys after a restore, or replacing a former owner's API keys.
 */
export function staffNotices({ shop, staff }: AdminVisit): Html[] {
  if (!hasPermission(staff, 'system')) return []
  const { people, apiKeys } = shop
  const orphans = apiKeys.list().filter((key) => isOrphaned(shop, key))
  const texts = [
    !people.hasOwner() &&
      tLink(
        '<a>Create your owner account</a>, to log in with your email address and invite staff.',
        '/admin/staff/owner',
      ),
    people.needsReview() &&
      tLink(
        'The shop was restored, so people and API keys that you removed may be back. Until you <a>confirm the staff and the API keys</a>, only owners can log in, and the old keys don’t work.',
        '/admin/staff',
      ),
    people.listSuspendedKeys().length > 0 &&
      html`${t('While API keys are suspended, no unpaid order is canceled, because a key may record payments.')}`,
    orphans.length > 0 &&
      tHtml(
        'A former owner created {count, plural, one {an API key that still works} other {# API keys that still work}}. <a>Review the API keys</a>.',
        { count: orphans.length, a: linkTo('/admin/keys') },
      ),
  ]
  return texts.filter((text) => text !== false).map(warningNotice)
}
