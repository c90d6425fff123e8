/**
 * The `state.check` command: every voter records its state digest at the same log index, and compares an
 * earlier digest with the proposer's.
 */

import { hash } from 'node:crypto'
import { z } from 'zod'
import type { Digest } from '../../util/ids.ts'
import type { MemberRecord } from '../cluster/member.ts'
import { command } from '../log/commands.ts'
import { collectEffects, succeeded, effect, type Effect } from '../log/outcome.ts'
import type { EntryData } from './entry.ts'
import { stateDigestSchema, type StateDigest } from './messages.ts'
import type { ShopDatabase } from './shop.ts'

/**
 * Reports this voter's state digest if it differs from the one that the proposer put in a `state.check`
 * command.
 */
export const digestMismatch = effect<StateDigest>('state.mismatch')
/** Asks every voter for its digest. `claim` is the primary's digest from an earlier check. */
const checkRequested = effect<{ claim: StateDigest | null }>('state.check')

/**
 * How many recent state digests a voter keeps, because other voters may ask for its digest at an earlier
 * index.
 */
const digestsRetained = 4

/** Returns a member's fields in canonical order. */
function toMemberTuple(member: MemberRecord): unknown[] {
  const { id, node, url, p2p, eligible, draining, capacity, joinedIndex, level, release, weight, zone } =
    member
  return [id, node, url, p2p, eligible, draining, capacity, joinedIndex, level, release, weight, zone]
}

/**
 * Computes a SHA-256 of the state that commands depend on. Cheap, because large tables keep running digests.
 */
export function computeStateDigest(rows: ShopDatabase): Digest {
  const { version, digest } = rows.versions.current()
  const { members } = rows
  const core = [
    version,
    digest,
    rows.clusterTimeMs(),
    rows.calendarMs(),
    members.version(),
    members.all().map(toMemberTuple),
    members.removed(),
    rows.clusterLevel()?.level,
  ]
  // Sorted by name, so that a release may reorder its modules. JSON omits the parts that are undefined.
  const modules = rows.application.modules.toSorted((one, other) => (one.name < other.name ? -1 : 1))
  const parts = Object.fromEntries(modules.map((module) => [module.name, module.digest?.(rows)]))
  return hash('sha256', JSON.stringify([core, parts]), 'hex') as Digest
}

/** Makes every voter record its state digest. */
export const checkState = command('state.check', {
  level: 1,
  body: z.object({ claim: stateDigestSchema.nullable() }),
  apply: (_tables: ShopDatabase, { claim }) => succeeded(null, checkRequested({ claim })),
})

/**
 * Records this node's digest if the entry that it has just stored is a `state.check`. Each node computes its
 * own, so it stays out of the log. Returns a `digestMismatch` if the primary's earlier digest differs.
 */
export function recordStateDigest(tables: ShopDatabase, entry: EntryData): Effect | undefined {
  const [check] = collectEffects([entry], checkRequested)
  if (check === undefined) return undefined
  const recent = tables.stateDigests()
  const newest = { index: entry.index, digest: computeStateDigest(tables) }
  tables.setStateDigests([...recent, newest].slice(-digestsRetained))
  const own = recent.find(({ index }) => index === check.claim?.index)
  return own !== undefined && own.digest !== check.claim?.digest ? digestMismatch(own) : undefined
}
