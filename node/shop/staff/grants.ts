/**
 * Tracks who granted access to whom. When a person or an API key loses the right to grant access, the keys
 * and invitations that they granted are revoked too.
 */

import type { Batch } from '#node/shop/records/batch.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { forbidden } from '#util/errors.ts'
import type { Role, Staff } from '#util/staff.ts'
import { apiKeyRecords, apiKeyUseRecords, type ApiKey } from './api-key.ts'
import { personRecords, type Person } from './person.ts'

/**
 * The API keys and the pending invitations that a person or key has granted, and that are revoked with them.
 */
export type Dependents = { readonly keys: readonly ApiKey[]; readonly invited: readonly Person[] }

/** Returns whether a role may give access to others. */
export function mayGrant(role: Role): boolean {
  return role === 'owner' || role === 'operator'
}

/** Returns the ids of the people and keys that have created a key, or changed what it may do. */
function listGrantors({ byPerson, grantedBy = [] }: ApiKey): string[] {
  return byPerson === undefined ? grantedBy : [byPerson, ...grantedBy]
}

/**
 * Returns the keys and invitations that a person or key has granted, directly or through other keys.
 *
 * A key that a person granted directly is included only if its role may grant access to others. So the shop's
 * ordinary integrations keep working after the owner who set them up has left.
 */
export function findDependents(records: RecordService, { kind, id }: Pick<Staff, 'kind' | 'id'>): Dependents {
  const all = records.list(apiKeyRecords)
  const ids = new Set([id])
  // Collect the dependents transitively. A set's iterator also visits the ids that are added during the loop.
  for (const grantor of ids)
    for (const key of all) {
      const isSpared = kind === 'person' && grantor === id && !mayGrant(key.role)
      if (!isSpared && listGrantors(key).includes(grantor)) ids.add(key.id)
    }
  return {
    keys: all.filter((key) => key.id !== id && ids.has(key.id)),
    invited: records.list(personRecords).filter(({ invitation }) => invitation && ids.has(invitation.by)),
  }
}

/** Revokes the keys, and cancels the invitations. */
export function endAccess(batch: Batch, { keys, invited }: Dependents): void {
  for (const { id, name } of keys) {
    batch.delete(apiKeyUseRecords, id)
    batch.delete(apiKeyRecords, name)
  }
  for (const { id } of invited) {
    const person = batch.get(personRecords, id)
    if (person !== undefined) batch.put(personRecords, { ...person, invitation: null })
  }
}

/**
 * Checks that a staff member may still grant access. Call it while a batch is being built, so that the write
 * fails if the staff member is revoked concurrently.
 *
 * @throws `forbidden` if the staff member may no longer give access
 */
export function requireGrantor(records: RecordService, { kind, id, ends }: Staff): void {
  if (kind === 'admin-token') return
  const isCurrent =
    kind === 'key'
      ? records.list(apiKeyRecords).some((key) => key.id === id && mayGrant(key.role) && key.ends === ends)
      : records.list(personRecords).some((person) => person.id === id && mayGrant(person.role))
  if (!isCurrent) throw forbidden('your own access has changed in the meantime')
}
