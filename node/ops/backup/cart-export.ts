import { sumBy } from 'es-toolkit/math'
import type { Core } from '#node/core/core.ts'
import type { RequestOf, ResponseOf } from '#node/core/network/messages.ts'
import type { CartTable } from '#node/shop/carts/carts-table.ts'
import { batches } from '#util/batches.ts'
import type { Clock } from '#util/clock.ts'
import type { MemberId, NodeName, UserId } from '#util/ids.ts'
import { TimeSlice, pause } from '#util/timing.ts'
import { backupCartsRpc, type CartCopy } from './messages.ts'

/** Carts scanned per request. */
const cartsScannedMax = 200
/** Size at which a page of exported carts ends. The page's last cart may exceed it. */
const pageSizeBytesMax = 1024 * 1024
/**
 * Limits the size of each section of carts in the backup file, because a restore loads a whole section into
 * memory. Carts fetched from many members at once are split into several sections.
 */
const partBounds = { countMax: Infinity, sizeBytesMax: 8 * 1024 * 1024 }
const requestTimeoutMs = 5_000
/** Most attempts to fetch a page of carts from one member. After that, the backup skips the member. */
const attemptsMax = 4
const retryDelayMs = 500

type CartExportContext = Pick<Core, 'clock' | 'logger' | 'members' | 'rpc' | 'selfId'>
type Page = ResponseOf<typeof backupCartsRpc>
type PageRequest = RequestOf<typeof backupCartsRpc>

/**
 * Returns one page of this node's carts for a backup. It reads them from disk without decoding them, so they
 * may still contain items that have already been ordered.
 */
export async function readCartPage(
  clock: Clock,
  carts: CartTable,
  { after, until, known }: PageRequest,
): Promise<Page> {
  const slice = new TimeSlice(clock)
  const copies: CartCopy[] = []
  let sizeBytes = 0
  const isKnown = new Set(known.map(({ user, hash }) => `${user} ${hash}`))
  const users = carts.users(after, cartsScannedMax)
  for (const user of users) {
    if (until !== null && user > until) return { carts: copies, through: null }
    if (sizeBytes >= pageSizeBytesMax) return { carts: copies, through: copies.at(-1)?.user ?? null }
    await slice.step()
    const head = carts.head(user)
    if (head === null || isKnown.has(`${user} ${head.hash}`)) continue
    const content = carts.content(user)
    if (content === null) continue
    const { hash, state, edits } = content
    copies.push({
      user,
      hash,
      isUnfinished: head.isUnfinished,
      state: state.toBase64(),
      edits: edits.map((edit) => edit.toBase64()),
    })
    sizeBytes += state.byteLength + sumBy(edits, (edit) => edit.byteLength)
  }
  const isEnd = users.length < cartsScannedMax
  return { carts: copies, through: isEnd ? null : (users.at(-1) ?? null) }
}

/**
 * Exports the carts of all users by merging the pages of all members. Most carts have replicas on several
 * members.
 */
export class CartExport {
  readonly #context: CartExportContext
  readonly #unreached = new Set<MemberId>()
  /** The number of users whose carts were exported. */
  users = 0

  constructor(context: CartExportContext) {
    this.#context = context
  }

  /** Returns the members that did not respond. Carts that only they store are missing from the export. */
  unreached(): NodeName[] {
    const { members } = this.#context
    return [...this.#unreached].flatMap((member) => members.get(member)?.node ?? [])
  }

  /** Yields batches of carts, ordered by user id. All distinct replicas of a cart are in the same batch. */
  async *pages(): AsyncGenerator<readonly CartCopy[]> {
    for (let after: UserId | null = null; ;) {
      const { copies, through } = await this.#nextPage(after)
      this.users += copies.size
      const sorted = [...copies.keys()].toSorted().map((user) => copies.get(user)!)
      for (const users of batches(sorted, partBounds, totalSizeBytes)) yield users.flat()
      if (through === null) return
      after = through
    }
  }

  async #nextPage(
    after: UserId | null,
  ): Promise<{ copies: Map<UserId, CartCopy[]>; through: UserId | null }> {
    const { selfId, members } = this.#context
    const copies = new Map<UserId, CartCopy[]>()
    const ends: (UserId | null)[] = []
    const fetchFrom = async (sources: readonly MemberId[], until: UserId | null): Promise<void> => {
      const known = [...copies.values()].flat().map(({ user, hash }) => ({ user, hash }))
      const pages = await Promise.all(
        sources.map((member) => this.#requestPage(member, { after, until, known })),
      )
      for (const page of pages) {
        if (page === null) continue
        ends.push(page.through)
        for (const copy of page.carts) addCopy(copies, copy)
      }
    }
    await fetchFrom([selfId], null)
    const until = ends[0] ?? null
    const allMembers = members.list().map(({ id }) => id)
    const others = allMembers.filter((member) => member !== selfId)
    await fetchFrom(others, until)
    // While carts are being moved between members, read all members twice. A single pass could miss a cart,
    // by reading the destination before the move and the source after the move.
    if (members.placements().length > 1) await fetchFrom(allMembers, until)
    const through = ends.reduce(minCursor, null)
    if (through !== null) for (const user of copies.keys()) if (user > through) copies.delete(user)
    return { copies, through }
  }

  async #requestPage(member: MemberId, range: PageRequest): Promise<Page | null> {
    const { clock, rpc } = this.#context
    const options = { timeoutMs: requestTimeoutMs, lane: 'bulk' } as const
    for (let attempt = 1; !this.#unreached.has(member); attempt += 1) {
      const page = await rpc.tryRequest(member, backupCartsRpc, range, options)
      if (page !== null) return page
      if (attempt === attemptsMax) this.#unreached.add(member)
      else await pause(clock, retryDelayMs)
    }
    return null
  }
}

function totalSizeBytes(copies: readonly CartCopy[]): number {
  return sumBy(
    copies.flatMap(({ state, edits }) => [state, ...edits]),
    ({ length }) => length,
  )
}

/** Returns the lower of two page cursors. Null means the end of all carts. */
function minCursor(one: UserId | null, other: UserId | null): UserId | null {
  if (one === null || other === null) return one ?? other
  return one < other ? one : other
}

function addCopy(copies: Map<UserId, CartCopy[]>, copy: CartCopy): void {
  const known = copies.get(copy.user) ?? []
  if (known.every(({ hash }) => hash !== copy.hash)) copies.set(copy.user, [...known, copy])
}
