/** `state.check`: every voter marks the digest of its rows at the same place of the log, and compares an earlier mark. */
import { hash } from 'node:crypto'
import { z } from 'zod'
import type { MemberRecord } from '../cluster/member.ts'
import type { Digest, LogIndex } from '../kit/ids.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import { done } from '../log/outcome.ts'
import type { ApplyOutcome } from '../log/outcome.ts'
import { stateMarkSchema } from './messages.ts'
import type { ShopTables } from './shop-tables.ts'
import type { StateMark } from './messages.ts'
import { legacyCurrency } from '../kit/currencies.ts'
import type { Currency } from '../kit/currencies.ts'

const bodies = {
  /** Every voter marks its state here; `claim` is the proposer's mark of an earlier check, to be compared. */
  'state.check': z.object({ claim: stateMarkSchema.nullable() }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}
declare module '../log/outcome.ts' {
  interface CommandFacts {
    /** The own mark that is not what a `state.check` claimed. */
    readonly disagreement: StateMark
  }
}

/** A new primary may claim a mark of one or two checks ago, and an audit may ask for one. */
const stateMarksKept = 4

/** The fields of a record in one order, however it arrived. */
function memberText(member: MemberRecord): unknown[] {
  const { id, node, url, p2p, eligible, draining, capacity, joinedIndex, level, capacityShare, zone } = member
  const text = [id, node, url, p2p, eligible, draining, capacity, joinedIndex, level ?? null]
  // Programs that don't know shares and zones mark the same digest while there are none.
  return [...text, ...[capacityShare, zone].filter((value) => value !== undefined)]
}

/** Release 0.5.0 hashes only the code, so the digits are added only where they differ from those that it assumes. */
function currencyText(currency: Currency | null): string | null {
  if (currency === null) return null
  const { code, digits } = currency
  return digits === legacyCurrency(code).digits ? code : `${code}/${digits}`
}

/** All rows that later commands are decided against, in 32 bytes. Large tables keep running digests, so this is cheap. */
export function stateDigest(tables: ShopTables): Digest {
  const { version, digest } = tables.versions.current()
  const orders = tables.orders.state()
  const state: unknown[] = [
    currencyText(tables.members.currencyWithDigits()),
    [version, digest],
    [orders.count, orders.digest],
    tables.accounts.digest(),
    tables.logTimeMs(),
    [tables.members.version(), tables.members.all().map(memberText), tables.members.removed()],
  ]
  // Earlier programs, which know no preferences, mark the same digest while there are none.
  const preferences = tables.preferences.since(0, Number.MAX_SAFE_INTEGER)
  if (preferences.length > 0) state.push(preferences)
  if (tables.events.isBegun()) state.push(tables.events.newest())
  return hash('sha256', JSON.stringify(state), 'hex') as Digest
}

/** The result is null at every voter. Whether this one agrees is a fact beside it. */
function applyStateCheck(tables: ShopTables, claim: StateMark | null, index: LogIndex): ApplyOutcome {
  const marks = tables.stateMarks()
  const own = marks.find((mark) => mark.index === claim?.index)
  tables.setStateMarks([...marks, { index, digest: stateDigest(tables) }].slice(-stateMarksKept))
  return done(null, own === undefined || own.digest === claim?.digest ? {} : { disagreement: own })
}

export const stateCommands: CommandRules<keyof typeof bodies, ShopTables> = {
  'state.check': {
    level: 2,
    body: bodies['state.check'],
    decide: (rows, { claim }, { index }) => applyStateCheck(rows, claim, index),
  },
}
