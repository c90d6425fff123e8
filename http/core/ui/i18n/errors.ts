/** Translates the messages of errors and import reports, which the API returns in English. */

import de from '#http/i18n/admin/errors.de.json' with { type: 'json' }
import { formatMessage, type Message } from '#util/message.ts'
import { getAdminLanguage, type AdminLanguage } from './admin.ts'

const translations: Record<AdminLanguage, ReadonlyMap<string, string>> = {
  en: new Map(),
  de: new Map(Object.entries(de)),
}

/** Returns a message in the admin's language. An id without a translation stays English. */
export function translateMessage(message: Message): string {
  return formatMessage(message, (id) => translations[getAdminLanguage()].get(id) ?? id)
}
