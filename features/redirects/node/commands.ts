import { z } from 'zod'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { watch, describeBatch, type Describe } from '#util/audit.ts'
import { text } from '#util/id-schemas.ts'
import type { Message } from '#util/message.ts'
import {
  checkChain,
  fullMessage,
  outcomeSchema,
  planImport,
  redirectFieldsSchema,
  redirectRowSchema,
  redirectsMax,
  redirectsPerCommandMax,
  toRedirectId,
} from './redirect.ts'
import type { RedirectRows, RedirectTable } from './redirects-table.ts'

/**
 * Identifies the stored redirect that a command changes. If `revision` is given, the redirect must still have
 * that revision.
 */
const storedSchema = z.object({ id: text().max(100), revision: z.int().min(0).optional() })

/** The stored redirect that a command changes. */
export type Stored = z.infer<typeof storedSchema>

function refuse(code: 'conflict' | 'invalid-request', path: string, message: Message): ApplyOutcome<never> {
  return failed(code, message, { errors: [{ path, message }] })
}

function findStored(redirects: RedirectTable, { id, revision }: Stored) {
  const stored = redirects.get(id)
  if (stored === null) return failed('not-found', 'there is no such redirect')
  return (revision ?? stored.revision) === stored.revision ? stored : staleRevision(stored.revision)
}

function watchRedirects({ redirects }: RedirectRows, ...paths: (string | null)[]): Describe {
  const watched = [...new Set(paths.filter((path) => path !== null))].map((path) =>
    watch('redirect', path, () => {
      const target = redirects.findTarget(path)
      return target && { target }
    }),
  )
  return () => watched.flatMap((describe) => describe())
}

/**
 * Adds a redirect, or replaces the redirect `replaces` with it. Adding a redirect that already exists with
 * the same target succeeds, so retries are safe.
 */
export const putRedirect = command('redirect.put', {
  level: 1,
  body: z.object({ fields: redirectFieldsSchema, replaces: storedSchema.optional() }),
  result: redirectRowSchema,
  apply({ redirects }: RedirectRows, { fields, replaces }, { index }) {
    const { path, target } = fields
    const old = replaces === undefined ? null : findStored(redirects, replaces)
    if (old !== null && 'result' in old) return old
    if (path !== old?.path && (redirects.findTarget(path) ?? target) !== target)
      return refuse('conflict', 'path', 'this path has a redirect already')
    const problem = checkChain(fields, (one) => (one === old?.path ? null : redirects.findTarget(one)))
    if (problem !== null) return refuse('invalid-request', 'target', problem)
    const isAdded = old === null && redirects.findTarget(path) === null
    if (isAdded && redirects.count() >= redirectsMax) return failed('conflict', fullMessage)
    if (old !== null && old.path !== path) redirects.set(old.path, null, index)
    redirects.set(path, target, index)
    return succeeded(redirects.get(toRedirectId(path))!)
  },
  audit: (rows, { fields, replaces }) =>
    watchRedirects(rows, rows.redirects.findPath(replaces?.id ?? ''), fields.path),
})

/** Deletes a redirect. The result is the revision of its tombstone. */
export const deleteRedirect = command('redirect.delete', {
  level: 1,
  body: storedSchema,
  result: z.int(),
  apply({ redirects }: RedirectRows, body, { index }) {
    const stored = findStored(redirects, body)
    if ('result' in stored) return stored
    redirects.set(stored.path, null, index)
    return succeeded(index)
  },
  audit: (rows, { id }) => watchRedirects(rows, rows.redirects.findPath(id)),
})

/**
 * Adds or updates a batch of redirects. A rejected redirect does not affect the others. With `keepsExisting`,
 * existing redirects are left unchanged.
 */
export const importRedirects = command('redirects.import', {
  level: 1,
  body: z.object({
    items: z.array(redirectFieldsSchema).min(1).max(redirectsPerCommandMax),
    keepsExisting: z.boolean(),
    /** The name of the staff member who started the import, for the audit log. */
    by: text().max(100),
  }),
  result: z.object({ outcomes: z.array(outcomeSchema), revision: z.int() }),
  isRepeatableForDay: true,
  apply({ redirects }: RedirectRows, { items, keepsExisting }, { index }) {
    const outcomes = items.map((fields) => {
      if (keepsExisting && redirects.findTarget(fields.path) !== null) return 'unchanged' as const
      const outcome = planImport(fields, redirects.findTarget, redirects.count())
      if (typeof outcome === 'string') redirects.set(fields.path, fields.target, index)
      return outcome
    })
    return succeeded({ outcomes, revision: redirects.newestIndex() })
  },
  author: ({ by }) => by,
  audit: () => (result) => {
    const { outcomes } = result as { outcomes: unknown[] }
    const changed = outcomes.filter((outcome) => outcome === 'created' || outcome === 'updated')
    return describeBatch('redirect.imported', 'redirects', changed.length)
  },
})
