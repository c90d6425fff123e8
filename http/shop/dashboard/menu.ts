/** The routes behind the admin's menu. */

import { z } from 'zod'
import { languageCookie } from '#http/core/routes/admin-language.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { adminLanguages } from '#http/core/ui/i18n/admin.ts'
import { listMenuItems } from '#http/core/ui/layouts/admin-menu.ts'
import { formatCount, getMenuCounts } from '#http/core/ui/layouts/menu-counts.ts'
import { dayMs } from '#util/durations.ts'

const languageMaxAgeSeconds = (365 * dayMs) / 1_000
const languageSchema = z.object({
  language: z.enum(Object.keys(adminLanguages)),
  // Accept only a path within the admin, to prevent an open redirect.
  next: z
    .string()
    .regex(/^\/admin(\/\w[\w%.~-]*)*(\?[!-~]*)?$/)
    .catch('/admin'),
})

async function setLanguage({ shop, context }: AdminVisit): Promise<Response> {
  const { language, next } = check(languageSchema, await readForm(context), 'form')
  const cookie = shop.auth.createAdminCookie(context, languageCookie, language, languageMaxAgeSeconds)
  return seeOther(shop, next, cookie)
}

async function readCounts({ shop, staff }: AdminVisit): Promise<Response> {
  const counts = listMenuItems(shop, staff)
    .filter(({ count }) => count !== undefined)
    .map(async (item) => [item.href, formatCount(await getMenuCounts(shop).read(item))] as const)
  return shop.responses.json(Object.fromEntries(await Promise.all(counts)))
}

/** The routes that return the counts shown next to menu items, and that switch the admin's language. */
export const menuPages = [
  adminPage('profile').get('/admin/counts', { isUnlisted: true }, readCounts),
  adminPage('profile').post('/admin/language', setLanguage),
]
