/** API keys, as they are stored. */

import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import { text } from '#util/id-schemas.ts'
import { roles } from '#util/staff.ts'

const keysMax = 500

const keySchema = z.object({
  /** The API key's id. It changes when a key is recreated under the same name. */
  id: text(),
  name: text(),
  role: z.enum(roles),
  /** SHA-256 of the key. */
  hash: text(),
  /** The name of the staff member who created the key. */
  by: text(),
  /** The id of the staff member who created the key, if that was a person and not another key. */
  byPerson: text().optional(),
  /**
   * The ids of those who granted this key its access: the API key that created it, if any, and every person
   * or key that has since changed its role or extended its life. Revoking one of them can revoke this key too
   * (see `findDependents`).
   */
  grantedBy: z.array(text()).optional(),
  createdAt: text(),
  ends: text().nullable(),
})
/** An API key as it is stored. `ends` is its expiry (RFC 3339), or null if it never expires. */
export type ApiKey = Readonly<z.infer<typeof keySchema>>

/** The API keys. */
export const apiKeyRecords = defineRecords({
  name: 'api-keys',
  noun: 'api-key',
  plural: 'API keys',
  schema: keySchema,
  idField: 'name',
  countMax: keysMax,
  secretFields: [],
  toAudited: ({ name, role, ends, by }) => ({ subject: name, fields: { role, ends, by } }),
})

/**
 * The day of each API key's last use. It is stored apart from the keys, so that recording a use never
 * conflicts with a change to the key.
 */
export const apiKeyUseRecords = defineRecords({
  name: 'api-key-uses',
  noun: 'api-key-use',
  schema: z.object({ id: text(), day: text() }),
  idField: 'id',
  // Allow twice as many records as there can be keys, because the oldest backups may still contain the
  // records of revoked keys.
  countMax: 2 * keysMax,
  secretFields: [],
  isHousekeeping: true,
})

/**
 * The result of `ApiKeys.put`. `secret` is the key in plain text, or null if an earlier request created it.
 */
export type PutKeyResult = { readonly key: ApiKey; readonly secret: string | null; readonly isNew: boolean }
