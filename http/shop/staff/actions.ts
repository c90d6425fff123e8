import { randomUUID } from 'node:crypto'
import { apiKeyPrefix } from '#http/core/auth/auth.ts'
import { requireUncommon } from '#http/core/auth/common-passwords.ts'
import { parseStaffName } from '#http/core/auth/roles.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { ApiKey, PutKeyResult } from '#node/shop/staff/api-key.ts'
import type { Person } from '#node/shop/staff/person.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'

/**
 * Names that people and API keys may not have, because the change histories of orders and the catalog use
 * them for other actors.
 */
const reservedNames = ['admin', 'system', 'user', 'stripe', 'paypal']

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
 * Returns whether an API key is still valid although the person who created it was removed or is no longer an
 * owner. That person may still know the key's secret.
 */
export function isOrphaned({ people, apiKeys }: AppContext, key: ApiKey): boolean {
  return key.byPerson !== undefined && people.find(key.byPerson)?.role !== 'owner' && !apiKeys.isExpired(key)
}

/**
 * Creates or updates an API key. A new key's secret is derived from the idempotency key `requestKey` and the
 * sender, so only that sender's retry returns the same secret.
 * @throws the errors of `ApiKeys.put`
 */
export async function putKey(
  { shop, staff }: Omit<AdminVisit, 'context'>,
  fields: Pick<ApiKey, 'name' | 'role' | 'ends'>,
  { requestKey = randomUUID(), isNew = false }: { requestKey?: string | undefined; isNew?: boolean } = {},
): Promise<PutKeyResult> {
  const deriveSecrets = (id: string): string[] =>
    shop.signer
      .sign('key', JSON.stringify([id, requestKey, staff.id]))
      .map((signature) => apiKeyPrefix + signature)
  return await shop.apiKeys.put(fields, staff, { deriveSecrets, isNew })
}

/**
 * Returns the hash of a person's new password.
 * @throws `invalid-request` if it is easy to guess
 */
export async function hashNewPassword(
  { node, branding }: AppContext,
  password: string,
  { name, email }: Pick<Person, 'name' | 'email'>,
): Promise<string> {
  await requireUncommon(password, [branding.brand.name, name, email])
  return await node.hasher.hash(password, 'owner')
}

/**
 * Returns the staff member with this email address and password. Failed attempts are rate-limited, and
 * recorded in the audit log.
 * @throws `unauthorized` with `message`, or `too-many-requests`
 */
export async function verifyPassword(
  { shop, context }: AppRequest,
  { email, password }: { readonly email: string; readonly password: string },
  message: string,
): Promise<Person> {
  const { node, people, attempts, clientIps, auth } = shop
  // Count failed attempts under the key `staff EMAIL`. The prefix separates this count from that of a
  // shopper's account with the same address. Otherwise an attacker could register such an account, and reset
  // the count by logging in to it.
  return await attempts.withPassword(`staff ${email}`, clientIps.of(context), 'unauthorized', async () => {
    const person = people.findByEmail(email)
    // Hash the password even for an unknown address, so that the response time doesn't reveal which addresses
    // belong to staff.
    const isRight = await node.hasher.verify(password, person?.passwordHash ?? null)
    if (person !== null && isRight) return person
    auth.accessLog.failed(context, person, 'password')
    throw new SoukError('unauthorized', message)
  })
}
