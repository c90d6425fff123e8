/**
 * The review of the staff and the API keys after a restore or recovery. The restored data may contain people
 * and keys that were removed after the backup. So until an owner or the admin token has confirmed both lists,
 * only owners can log in, and no restored key works.
 */

import type { SettingRows } from '#node/shop/settings/settings-table.ts'
import { tryParseJson } from '#util/json.ts'
import { apiKeyRecords, type ApiKey } from './api-key.ts'
import { staffSetting } from './person.ts'

/**
 * Suspends all API keys until the review is finished. The node must be stopped. Idempotent.
 *
 * The keys are listed by id, so that a key which an owner creates afterward works at once.
 */
export function suspendKeys({ records, settings }: SettingRows): void {
  const { name, schema, initial } = staffSetting
  const suspendedKeys = Array.from(
    records.scan(apiKeyRecords.kind),
    (json) => (JSON.parse(json) as ApiKey).id,
  )
  const { json = 'null', revision = records.newestIndex() } = settings.get(name) ?? {}
  // Store nothing if the shop has no records at all, because the revision 0 stands for a missing setting.
  if (revision === 0) return
  const value = schema.safeParse(tryParseJson(json)).data ?? initial
  settings.put(name, { ...value, suspendedKeys }, revision)
}
