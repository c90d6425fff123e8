import { accepts } from 'hono/accepts'
import type { AppRequest } from '#http/core/context.ts'
import { adminLanguages, withAdminLanguage, type AdminLanguage } from '#http/core/ui/i18n/admin.ts'
import { descending } from '#util/comparators.ts'

/** The cookie that holds the language that a staff member chose. */
export const languageCookie = 'souk_admin_language'

/** Returns the first of `tags` that the admin is translated into, such as `de` for `de-AT`, or else `en`. */
function findLanguage(tags: readonly string[]): AdminLanguage {
  const languages = tags.map((tag) => tag.toLowerCase().split('-')[0] ?? '')
  return languages.find((name): name is AdminLanguage => Object.hasOwn(adminLanguages, name)) ?? 'en'
}

/** Runs a handler in the language that the staff member chose, or else in that of the browser. */
export function inAdminLanguage<Result>({ shop, context }: AppRequest, work: () => Result): Result {
  const chosen = shop.cookies.read(context, languageCookie) ?? ''
  const accepted = accepts(context, {
    header: 'Accept-Language',
    supports: [],
    default: 'en',
    match: (ranges) => findLanguage(ranges.toSorted(descending(({ q }) => q)).map(({ type }) => type)),
  })
  return withAdminLanguage(findLanguage([chosen, accepted]), work)
}
