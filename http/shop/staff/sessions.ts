/** The lists of sessions: one's own in the profile, and everybody's for owners. */

import { html } from 'hono/html'
import type { ListedSession } from '#http/core/auth/staff-sessions.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { hidden } from '#http/core/ui/components.ts'
import { buttonForm, settingsView } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { actorKinds, label } from '#http/shop/audit/labels.ts'
import { requireFound } from '#util/errors.ts'
import { findSession } from './login.ts'

/** The page with everybody's sessions. */
export const sessionsPath = '/admin/staff/sessions'

/**
 * Renders a table of sessions. Every session except the current one has an "End session" button, which posts
 * the session's `id` to `action`.
 */
export function sessionsTable(visit: AdminVisit, sessions: readonly ListedSession[], action: string): Html {
  const { shop } = visit
  const current = findSession(visit)?.id
  // Session times are in cluster time, a clock that stops while the cluster is down and so can lag behind the
  // calendar. This offset converts them to calendar time for display.
  const offsetMs = shop.node.clusterTime.calendarMs() - shop.node.clusterTime.nowMs()
  const time = (atMs: number) => relativeTime(shop, new Date(atMs + offsetMs).toISOString())
  const rows = sessions.map(({ id, staff, address, browser, loggedInAtMs, usedAtMs }) => [
    html`${staff.name}<small>${staff.kind !== 'person' && label(actorKinds, staff.kind)}</small>
      <code class="breakable">${address}</code><small class="breakable" translate="no">${browser}</small>`,
    html`${time(usedAtMs)}<small>${t('Login')}: ${time(loggedInAtMs)}</small>`,
    id === current ? t('This session') : buttonForm(action, t('End session'), 'secondary', hidden({ id })),
  ])
  const heads = [t('Name'), t('Last used'), t('Sessions')]
  return listTable('list', heads, rows, t('No other sessions.'))
}

/**
 * Returns the session `id`.
 * @throws `not-found`
 */
export function requireSession(sessions: readonly ListedSession[], id: string | undefined): ListedSession {
  const session = sessions.find((listed) => listed.id === id)
  return requireFound(session, t('there is no such session; it may have ended already'))
}

/** Ends the sessions on every node, and records that in the audit log. */
export async function endSessions(visit: AdminVisit, sessions: readonly ListedSession[]): Promise<void> {
  const { staffSessions, accessLog } = visit.shop.auth
  for (const session of sessions) {
    await staffSessions.revoke(session)
    accessLog.ended(visit.context, visit.staff, session.staff.name)
  }
}

/** The page on which owners list and end everybody's sessions. */
export const sessionPages = [
  adminPage('system').get(sessionsPath, (visit) => {
    const title = t('Sessions')
    const body = html`${breadcrumb('/admin/staff', t('Staff'))} ${pageHead(title)}
    ${sessionsTable(visit, visit.shop.auth.staffSessions.list(), sessionsPath)}
    ${buttonForm(sessionsPath, t('End all other sessions'), 'secondary', hidden({ id: 'others' }))}`
    return settingsView(title, body)
  }),
  adminPage('system').post(sessionsPath, { isSensitive: true }, async (visit) => {
    const { id: wanted } = await readForm(visit.context)
    const current = findSession(visit)?.id
    const all = visit.shop.auth.staffSessions.list()
    await endSessions(
      visit,
      wanted === 'others' ? all.filter(({ id }) => id !== current) : [requireSession(all, wanted)],
    )
    return seeOther(visit.shop, sessionsPath)
  }),
]
