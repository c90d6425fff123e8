import { getImportJobs } from '#features/imports/jobs.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { dashboardProblems, dashboardTimeoutMs, problemItem } from '#http/shop/dashboard/slots.ts'
import { dayMs } from '#util/durations.ts'

const recentMs = 2 * dayMs

/** Adds recent imports that failed or skipped lines to the problems on the admin dashboard. */
export const importProblems = dashboardProblems.fill({
  position: 30,
  permission: 'catalog:read',
  async render({ shop }) {
    const jobs = (await bestEffort(getImportJobs(shop).newestFirst(), dashboardTimeoutMs)) ?? []
    return jobs
      .filter(({ dryRun, startedAt }) => !dryRun && shop.now() - Date.parse(startedAt) < recentMs)
      .filter(({ state, rejectedLines }) => state === 'failed' || rejectedLines > 0)
      .map(({ id, state, rejectedLines: count, startedAt }) => {
        const outcome =
          state === 'failed'
            ? t('An import failed')
            : t('An import skipped {count, plural, one {# line} other {# lines}}', { count })
        return problemItem(`/admin/imports/${id}`, outcome, ', ', relativeTime(shop, startedAt))
      })
  },
})
