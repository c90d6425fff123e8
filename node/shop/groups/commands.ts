import { z } from 'zod'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { describeBatch, named, watch, type Audited, type Describe } from '#util/audit.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import {
  addedCountsSchema,
  classifyListing,
  emailKeySchema,
  groupFieldsSchema,
  groupIdSchema,
  groupSchema,
  groupsLevel,
  groupsMax,
  membersPerBatchMax,
  type AddedCounts,
  type GroupId,
} from './group.ts'
import type { GroupRows } from './groups-table.ts'

const noSuchGroup = failed('not-found', 'there is no such customer group')

/** Precondition: the group's current revision, or 0 if the group must be new. */
const revisionSchema = z.int().min(0).optional()

/** A group, and a batch of addresses from `toComparableEmail`. */
const membersBody = z.object({
  group: groupIdSchema,
  emailKeys: z.array(emailKeySchema).max(membersPerBatchMax),
})

function watchGroup({ groups }: GroupRows, id: GroupId): Describe {
  return watch('customer-group', id, () => {
    const group = groups.find(id)
    return group === undefined ? null : { ...group, revision: null }
  })
}

/** Returns the audit log's entry for a change of members. It has their number, and no address. */
function describeMembers(verb: string, group: GroupId, count: number): Audited[] {
  return describeBatch(`customer-group.${verb}`, 'members', count).map((one) => ({ ...one, subject: group }))
}

function refuseDuplicate(path: string): ApplyOutcome<never> {
  const message = 'this customer group exists already'
  return failed('conflict', message, { errors: [{ path, message }] })
}

/**
 * Creates or replaces a group. A change that has no effect succeeds at any revision, so that a repeat is safe. A
 * repeated creation succeeds only if the group was stored after the revision `newSince`.
 */
export const putGroup = command('customer-group.put', {
  level: groupsLevel,
  body: z.object({ fields: groupFieldsSchema, revision: revisionSchema, newSince: revisionSchema }),
  result: groupSchema,
  apply({ groups }: GroupRows, { fields, revision, newSince = Infinity }, { index }) {
    const all = groups.list()
    const before = groups.find(fields.id)
    const isSame = before?.name === fields.name && before.creditLimit === fields.creditLimit
    if (isSame && (revision !== 0 || before.revision > newSince)) return succeeded(before)
    if (all.some((other) => (other !== before || revision === 0) && other.name === fields.name))
      return refuseDuplicate('name')
    if (revision !== undefined && revision !== (before?.revision ?? 0)) {
      if (before === undefined) return noSuchGroup
      return revision === 0 ? refuseDuplicate('id') : staleRevision(before.revision)
    }
    if (before === undefined && all.length >= groupsMax)
      return failed(
        'conflict',
        withValues('a shop can have at most {count} customer groups', { count: groupsMax }),
      )
    const group = { ...fields, revision: index }
    groups.replaceAll(before === undefined ? [...all, group] : all.with(all.indexOf(before), group), index)
    return succeeded(group)
  },
  audit: (rows, { fields }) => watchGroup(rows, fields.id),
})

/**
 * Deletes a batch of a group's members, and with the last batch the group itself. The result says whether the
 * group is gone.
 */
export const deleteGroup = command('customer-group.delete', {
  level: groupsLevel,
  body: z.object({ id: groupIdSchema, revision: revisionSchema }),
  result: z.boolean(),
  apply({ groups }: GroupRows, { id, revision }, { index }) {
    const group = groups.find(id)
    if (group === undefined) return noSuchGroup
    if (revision !== undefined && revision !== group.revision) return staleRevision(group.revision)
    const problem = groups.findDeletionProblem(group)
    if (problem !== null) return failed('conflict', problem)
    const members = groups.listMembers(id, '', membersPerBatchMax)
    for (const emailKey of members) groups.deleteMember(id, emailKey)
    if (members.length === membersPerBatchMax) return succeeded(false)
    groups.replaceAll(
      groups.list().filter((other) => other.id !== id),
      index,
    )
    return succeeded(true)
  },
  audit: (rows, { id }) => watchGroup(rows, id),
})

/** Lists addresses in a group, which takes them out of any other group. It skips erased addresses. */
export const addMembers = command('customer-group.add-members', {
  level: groupsLevel,
  body: membersBody,
  result: addedCountsSchema,
  apply({ groups }: GroupRows, { group, emailKeys }) {
    if (groups.find(group) === undefined) return noSuchGroup
    const counts = { added: 0, moved: 0, unchanged: 0, erased: 0 }
    for (const emailKey of emailKeys) {
      const outcome = classifyListing(groups.getListing(emailKey), group)
      if (outcome === 'added' || outcome === 'moved') groups.putMember(group, emailKey)
      counts[outcome] += 1
    }
    return succeeded(counts)
  },
  audit:
    (_rows, { group }) =>
    (result) =>
      describeMembers('members-added', group, (result as AddedCounts).added + (result as AddedCounts).moved),
})

/** Removes addresses from a group. The result is the number of those that were its members. */
export const removeMembers = command('customer-group.remove-members', {
  level: groupsLevel,
  body: membersBody,
  result: z.int(),
  apply({ groups }: GroupRows, { group, emailKeys }) {
    if (groups.find(group) === undefined) return noSuchGroup
    return succeeded(emailKeys.filter((emailKey) => groups.deleteMember(group, emailKey)).length)
  },
  audit:
    (_rows, { group }) =>
    (result) =>
      describeMembers('members-removed', group, result as number),
})

/** Erases a membership, and records its id, so that a restore of an older backup erases it again. */
export const eraseMember = command('customer-group.erase-member', {
  level: groupsLevel,
  body: z.object({ id: orderIdSchema }),
  apply({ groups, erasures }: GroupRows, { id }, { index }) {
    groups.eraseMember(id)
    erasures.append({ index, orders: [id] })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'membership'),
})
