/** Begins a new cluster with what is in a back-up. */
import { CartDocument } from '../../crdt/cart.ts'
import type { CartRow } from '../carts/carts-table.ts'
import { skipAhead } from '../cluster/timelines/timeline-rules.ts'
import { eraseRestored } from '../erasure/decide.ts'
import type { Random } from '../kit/clock.ts'
import type { ClusterId, OrderId, UserId } from '../kit/ids.ts'
import type { Identity } from '../log/store.ts'
import { nameOfFile } from '../pictures/file.ts'
import type { PictureName } from '../pictures/picture.ts'
import { forkCatalog, forkTimeline } from '../state/fork.ts'
import { readerOf, unpack } from '../state/snapshots/format.ts'
import { openForRestore } from '../state/restoring.ts'
import type { RestoringStores } from '../state/restoring.ts'
import { cartsOf } from './file.ts'
import type { Backup, Summary } from './file.ts'
import type { CartCopy } from './messages.ts'

export type RestorePorts = {
  readonly random: Random
  /** Wall clock. */
  readonly nowMs: number
  readonly identity: Pick<Identity, 'memberId' | 'privateKey'>
  /** Accounts, guests and orders that were erased after the back-up. */
  readonly erased: readonly (UserId | OrderId)[]
  /** Returns when the picture is on the disk of the new node. */
  readonly keepPicture: (name: PictureName, file: Uint8Array) => void
}

/**
 * Makes a node's databases; the caller closes them. Throws StoreFailure when the directory is not empty, and nothing was written
 * then. `directory`: null in memory.
 */
export function restore(backup: Backup, directory: string | null, ports: RestorePorts): RestoringStores {
  const stores = openForRestore(directory, ports.identity, unpack(readerOf(shopPieces(backup))))
  try {
    putCarts(stores, backup, ports.random)
    putPictures(backup, ports)
    goOn(stores, backup.summary, ports)
    return stores
  } catch (error) {
    stores.close(false)
    throw error
  }
}

function* shopPieces({ parts }: Backup): Generator<Uint8Array> {
  for (const { kind, bytes } of parts()) if (kind === 'shop') yield bytes
}

function putCarts({ local }: RestoringStores, { summary, parts }: Backup, random: Random): void {
  for (const part of parts()) {
    if (part.kind !== 'carts') continue
    const copies = Map.groupBy(cartsOf(part).map(rowOf), ({ user }) => user)
    const rows = [...copies.values()].map((own) => own.reduce((one, other) => merged(one, other, random)))
    local.transaction(() => {
      for (const row of rows) local.carts.put(row)
    })
  }
  local.carts.setSoldWatermark(summary.settledIndex)
}

function putPictures({ parts }: Backup, { keepPicture }: RestorePorts): void {
  for (const { kind, bytes } of parts()) {
    const name = kind === 'picture' ? nameOfFile(bytes) : null
    if (name !== null) keepPicture(name, bytes)
  }
}

function rowOf({ state, edits, ...copy }: CartCopy): CartRow {
  const bytes = (text: string): Uint8Array => Buffer.from(text, 'base64')
  return { ...copy, delivered: {}, state: bytes(state), edits: edits.map(bytes) }
}

/** Members that were out of touch had different contents of the cart. */
function merged(one: CartRow, other: CartRow, random: Random): CartRow {
  const [document, added] = [one, other].map(({ state, edits = [] }) =>
    CartDocument.load(state, { clientId: Buffer.from(random.bytes(4)).readUInt32BE(0), edits }),
  ) as [CartDocument, CartDocument]
  document.merge(added.encode())
  return {
    ...one,
    isUnfinished: one.isUnfinished || other.isUnfinished,
    hash: document.contentHash(),
    state: document.encode(),
    edits: [],
  }
}

/** The new cluster is a timeline of its own, whatever the lost one and other restores have done. */
function goOn(stores: RestoringStores, summary: Summary, { random, nowMs, erased }: RestorePorts): void {
  const { shop, local } = stores
  const id = Buffer.from(random.bytes(16)).toString('hex') as ClusterId
  const beginning = skipAhead('logIndex', summary.index, id)
  const orders = erased.filter((one): one is OrderId => one.startsWith('o'))
  const users = erased.filter((one): one is UserId => !one.startsWith('o'))
  shop.transaction((tables) => {
    // It would need ten days to make up for one.
    tables.setLogTimeMs(Math.max(tables.logTimeMs(), nowMs))
    forkTimeline(tables, { id, parent: summary.cluster, members: summary.members })
    forkCatalog(tables, id)
    eraseRestored(tables, { users, orders }, beginning)
  })
  local.transaction(() => {
    for (const user of users) local.eraseUser(user)
  })
  stores.begin(id, beginning)
}
