import { randomUUID } from 'node:crypto'
import type { ApiKey, PutKeyResult } from '../../../node/shop/staff/api-key.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import { parseStaffName, type Staff } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { t } from '../../core/ui/i18n/admin.ts'

/**
 * Names that people and API keys may not have, because order and catalog histories use them for other actors.
 */
const reservedNames = ['admin', 'system', 'user', 'stripe']

/**
 * Validates the name of a person or a new API key.
 * @throws `invalid-request`
 */
export function parseNewName(raw: string | undefined): string {
  const name = parseStaffName(raw)
  if (name === null)
    throw invalidField('name', t("1 to 60 letters, digits, spaces and .,'_@-, the first a letter or digit"))
  if (reservedNames.includes(name.toLowerCase())) throw invalidField('name', t('this name is reserved'))
  return name
}

/**
 * Returns whether the person who created a key was removed or is no longer an owner. They may know its
 * secret.
 */
export function isOrphaned({ people, apiKeys }: AppContext, key: ApiKey): boolean {
  return key.byPerson !== undefined && people.find(key.byPerson)?.role !== 'owner' && !apiKeys.isExpired(key)
}

/**
 * Creates or updates an API key. A new key's secret is derived from the idempotency key `requestKey`, so a
 * retry returns the same secret.
 * @throws like `ApiKeys.put`
 */
export async function putKey(
  { shop, staff }: { readonly shop: AppContext; readonly staff: Staff },
  fields: Pick<ApiKey, 'name' | 'role' | 'ends'>,
  { requestKey = randomUUID(), isNew = false }: { requestKey?: string | undefined; isNew?: boolean } = {},
): Promise<PutKeyResult> {
  const deriveSecrets = (id: string): string[] =>
    shop.signer.sign('key', JSON.stringify([id, requestKey])).map((signature) => `souk_${signature}`)
  return await shop.apiKeys.put(fields, staff, { deriveSecrets, isNew })
}
