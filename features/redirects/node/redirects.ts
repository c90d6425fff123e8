import { z } from 'zod'
import { tableChanges } from '#node/core/cluster/changes.ts'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { descending } from '#util/comparators.ts'
import { invalidField } from '#util/field-errors.ts'
import type { CommandId, LogIndex } from '#util/ids.ts'
import { trackReads } from '#util/read-set.ts'
import { Watermark, yieldToEventLoop } from '#util/timing.ts'
import { deleteRedirect, importRedirects, putRedirect, type Stored } from './commands.ts'
import { redirectRowSchema, redirectsPerCommandMax, type Redirect, type RedirectFields } from './redirect.ts'
import type { RedirectRows, RedirectTable } from './redirects-table.ts'

/** How long to wait for a committed change to reach the local replica. */
const localWaitMs = 2_000
/** The rows that a search examines in one turn of the event loop. */
const sliceLength = 1_000

/** The most parameters of a URL for which redirects are looked up. */
const parametersMax = 32
/** The most combinations of those parameters that are looked up. */
const lookupsMax = 256

/**
 * Replicates the redirects to non-voters in pages. A page must fit all rows that one log entry changes.
 * Renaming a handle changes up to two rows, which explains the factor 2.
 */
export const redirectChanges = tableChanges({
  kind: 'redirects',
  label: 'redirects',
  field: 'redirectsIndex',
  rpc: 'redirect-changes',
  row: redirectRowSchema,
  pageSize: 2 * redirectsPerCommandMax,
})
const countQuery = query('redirect-count', { level: 1, request: z.object({}), response: z.int() })

type ListQuery = {
  readonly q?: string | undefined
  readonly cursor?: string | undefined
  readonly limit: number
}

/**
 * Returns the redirects that match a canonical URL: those with the same path, and with query parameters
 * that are a subset of the URL's. Redirects with more parameters come first.
 */
function match(redirects: RedirectTable, url: string): RedirectFields[] {
  const [, path = '', query = ''] = /^([^?]*)\??(.*)/s.exec(url)!
  const parameters = query.split('&', parametersMax).filter(Boolean)
  const sources = new Set([url, path])
  // Collect the subsets of the URL's parameters that might have a redirect. Parameters are sorted, both in
  // the URL and in stored redirects. So if no stored redirect begins with `/page?a=1&`, all longer subsets
  // that begin with `a=1` can be skipped.
  const extend = (start: string, first: number): void => {
    if (first === parameters.length || !redirects.page(start, 1)[0]?.path.startsWith(start)) return
    for (let at = first; at < parameters.length && sources.size < lookupsMax; at += 1) {
      if (at > first && parameters[at] === parameters[at - 1]) continue
      sources.add(start + parameters[at]!)
      extend(`${start}${parameters[at]!}&`, at + 1)
    }
  }
  extend(`${path}?`, 0)
  const count = (source: string): number => source.split(/[?&]/).length
  return [...sources]
    .flatMap((source) => {
      const target = redirects.findTarget(source)
      return target === null ? [] : { path: source, target }
    })
    .sort(descending(({ path }) => count(path)))
}

/**
 * Returns a page of redirects, sorted by path. With `q`, it returns only those whose path or target
 * contains that text.
 * @throws `invalid-request` for an unknown cursor
 */
async function list(
  { clock, shop }: Core<RedirectRows>,
  { q = '', cursor, limit }: ListQuery,
): Promise<{ items: Redirect[]; next: string | null }> {
  let after = cursor === undefined ? '' : shop.redirects.findPath(cursor)
  if (after === null)
    throw invalidField('cursor', 'the cursor does not belong to this list; start again without it')
  const wanted = q.toLowerCase()
  const found: Redirect[] = []
  for (;;) {
    const slice: Redirect[] = shop.redirects.page(after, q === '' ? limit + 1 : sliceLength)
    found.push(...slice.filter(({ path, target }) => `${path}\n${target}`.toLowerCase().includes(wanted)))
    if (found.length > limit) return { items: found.slice(0, limit), next: found[limit - 1]!.id }
    if (slice.length < sliceLength) return { items: found, next: null }
    after = slice.at(-1)!.path
    await yieldToEventLoop(clock)
  }
}

/**
 * Reads redirects from the local replica, and changes them through the log. A change may throw `no-primary`
 * or `outcome-unknown`.
 */
export function createRedirectService(core: Core<RedirectRows>) {
  const { log } = core
  const { redirects } = core.shop
  const newest = new Watermark(core.clock, () => redirects.newestIndex())
  const puller = core.changes.replicate(redirectChanges, redirects, () => newest.notify())
  log.handleQuery(countQuery, () => redirects.count())

  async function waitFor(revision: LogIndex): Promise<void> {
    puller.pullThrough(revision)
    await newest.reached(revision, localWaitMs)
  }

  return {
    get: (id: string) => redirects.get(id),
    findTarget: redirects.findTarget,
    match: (url: string) => match(redirects, url),
    list: (wanted: ListQuery) => list(core, wanted),

    /** Returns whether any redirect matches a canonical URL. The response cache tracks this read. */
    has: trackReads({
      version: () => redirects.newestIndex(),
      read: (url: string) => match(redirects, url).length > 0,
    }),

    /**
     * Returns the number of redirects.
     * @throws `no-primary`
     */
    count: (): Promise<number> => log.query(countQuery, {}),

    /**
     * Adds a redirect, or replaces one.
     * @throws `conflict`, `invalid-request` for a loop, `not-found`, `precondition-failed`
     */
    async put(fields: RedirectFields, replaces?: Stored): Promise<Redirect> {
      const redirect = await log.submit(putRedirect, { fields, replaces })
      await waitFor(redirect.revision)
      return redirect
    },

    /**
     * Deletes a redirect.
     * @throws `not-found`, `precondition-failed`
     */
    async delete(stored: Stored): Promise<void> {
      await waitFor(await log.submit(deleteRedirect, stored))
    },

    /**
     * Imports a batch of redirects, and returns the outcome of each. A retry with the same `id` has no further
     * effect.
     */
    async import(items: RedirectFields[], id: CommandId, options: { keepsExisting: boolean; by: string }) {
      const { outcomes, revision } = await log.propose(importRedirects, id, { items, ...options })
      await waitFor(revision)
      return outcomes
    },
  }
}
