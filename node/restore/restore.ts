import { CartDocument, writerId } from '#crdt/cart.ts'
import type { Application } from '#node/core/application.ts'
import { mergeIndexes, skipAhead, type ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { initialCalendar } from '#node/core/log/calendar.ts'
import type { Identity } from '#node/core/log/store.ts'
import { openForRestore, type RestoringStores as CoreRestoringStores } from '#node/core/state/restore.ts'
import { createChunkReader, decompressBlocks } from '#node/core/state/snapshots/format.ts'
import type { ShopModules, ShopStores } from '#node/modules.ts'
import type { Backup, Summary } from '#node/ops/backup/file.ts'
import { forkTimeline } from '#node/ops/backup/fork.ts'
import type { CartCopy } from '#node/ops/backup/messages.ts'
import type { CartRow } from '#node/shop/carts/carts-table.ts'
import { eraseRestored } from '#node/shop/erasure/commands.ts'
import { computeImageName } from '#node/shop/images/file.ts'
import type { Random } from '#util/clock.ts'
import { isSoukError, conflict } from '#util/errors.ts'
import type { ClusterId, LogIndex, OrderId, UserId } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { holdOldData } from './old-data.ts'

/** The databases of a restore in progress, with the tables of the essential modules. */
export type RestoringStores = CoreRestoringStores & ShopStores

/** The dependencies and inputs of `restore`. */
export type RestorePorts = {
  /** The modules of the new shop. They must include every module that has rows in the backup. */
  readonly application: Application<ShopModules>
  readonly random: Random
  /** Wall-clock time. */
  readonly nowMs: number
  readonly identity: Pick<Identity, 'memberId' | 'privateKey'>
  /**
   * The id of the new cluster, if it was already chosen for the record that tells the old cluster to stop.
   */
  readonly cluster?: ClusterId
  /**
   * Whether the new cluster is a copy, which sends nothing and stops no other cluster. Otherwise it takes
   * over as the live shop.
   */
  readonly isCopy: boolean
  /**
   * Returns the clusters that the new cluster replaces besides its ancestors. Each maps to the log index
   * through which the operator has agreed to lose its changes.
   */
  readonly listReplaced?: (origin: ClusterId) => ClusterIndexes
  /** Accounts, guests and orders that were erased after the backup was taken. */
  readonly erased: readonly (UserId | OrderId)[]
  /** Writes an image to the new node's disk, synchronously. */
  readonly storeImage: (name: ImageName, file: Uint8Array) => void
}

/**
 * Creates the databases of a new cluster's first node from a backup. The caller closes them. A null
 * `directory` means in memory.
 * @throws StorageError, before writing anything, if the directory is not empty.
 */
export function restore(backup: Backup, directory: string | null, ports: RestorePorts): RestoringStores {
  const stores = openBackup(backup, directory, ports)
  try {
    finishRestore(stores, backup, ports)
    return stores
  } catch (error) {
    stores.close(false)
    throw error
  }
}

/**
 * Creates databases with the backup's `shop.db`. The caller closes them.
 *
 * @throws `conflict` if the backup has a higher feature level than this release.
 */
export function openBackup(
  backup: Backup,
  directory: string | null,
  { application, identity }: Pick<RestorePorts, 'application' | 'identity'>,
): RestoringStores {
  const shopBytes = decompressBlocks(createChunkReader(snapshotChunks(backup)))
  const stores = openForRestore(application, directory, identity, shopBytes) as RestoringStores
  const { level = 0, release } = stores.shop.clusterLevel() ?? {}
  if (level <= application.commands.featureLevel) return stores
  stores.close(false)
  throw conflict(`this backup is from a newer release; restore it with Souk ${release} or later`)
}

/**
 * Completes a restore that `openBackup` has begun: adds the carts and images, and turns the databases into a
 * new cluster. The backup's carts were read after log entry `cartsIndex` was applied.
 */
export function finishRestore(
  stores: RestoringStores,
  backup: Backup,
  ports: RestorePorts,
  cartsIndex = backup.summary.index,
): void {
  stores.forgetCluster()
  restoreCarts(stores, backup, cartsIndex, ports.random)
  restoreImages(backup, ports)
  startNewTimeline(stores, backup.summary, ports)
  holdOldData(stores)
}

/** Yields the compressed pieces of the backup's `shop.db`. */
export function* snapshotChunks({ parts }: Backup): Generator<Uint8Array> {
  for (const { kind, bytes } of parts()) if (kind === 'shop') yield bytes
}

function restoreCarts(
  { local, shop }: RestoringStores,
  { carts }: Backup,
  cartsIndex: LogIndex,
  random: Random,
): void {
  const isBought = ({ user }: CartRow): boolean =>
    shop.orders.headsAfter(user, cartsIndex, Number.MAX_SAFE_INTEGER).some(({ number }) => number !== null)
  for (const batch of carts()) {
    const copies = Map.groupBy(batch.map(toCartRow), ({ user }) => user)
    const rows = [...copies.values()].map((own) =>
      own.reduce((one, other) => mergeCartRows(one, other, random)),
    )
    local.transaction(() => {
      for (const row of rows) local.carts.put(isBought(row) ? clearCartRow(row, random) : row)
    })
  }
}

function restoreImages({ parts }: Backup, { storeImage }: RestorePorts): void {
  for (const { kind, bytes } of parts()) {
    const name = kind === 'image' ? computeImageName(bytes) : null
    if (name !== null) storeImage(name, bytes)
  }
}

function toCartRow({ state, edits, ...copy }: CartCopy): CartRow {
  const bytes = (text: string): Uint8Array => Buffer.from(text, 'base64')
  return { ...copy, sequence: 0, state: bytes(state), edits: edits.map(bytes) }
}

function loadCartRow({ state, edits = [] }: CartRow, random: Random): CartDocument {
  return CartDocument.load(state, { clientId: Buffer.from(random.bytes(4)).readUInt32BE(0), edits })
}

/**
 * Empties a cart whose user has placed an order since the cart was backed up. Otherwise the ordered items
 * could reappear in the cart. They can't be removed individually, because an edit between the backup and the
 * order may have given them new ids.
 */
function clearCartRow(row: CartRow, random: Random): CartRow {
  const document = loadCartRow(row, random)
  try {
    document.edit({ kind: 'clear' }, writerId(row.user, 'restore', 0))
  } catch (error) {
    // Leave the cart as it is if its document is too large for another edit. One such cart must not prevent
    // the restore.
    if (isSoukError(error) && error.code === 'too-large') return row
    throw error
  }
  return { ...row, hash: document.contentHash(), state: document.encode(), edits: [] }
}

/** Merges two replicas of a cart that diverged during a partition. */
function mergeCartRows(one: CartRow, other: CartRow, random: Random): CartRow {
  const document = loadCartRow(one, random)
  const added = loadCartRow(other, random)
  document.merge(added.encode())
  return {
    ...one,
    isUnfinished: one.isUnfinished || other.isUnfinished,
    hash: document.contentHash(),
    state: document.encode(),
    edits: [],
  }
}

/**
 * Gives the restored cluster a new id and its own ranges of order numbers, event ids and catalog versions, so
 * that they don't collide with those of the source cluster or of other restores.
 */
function startNewTimeline(
  stores: RestoringStores,
  summary: Summary,
  { random, nowMs, erased, isCopy, listReplaced, cluster }: RestorePorts,
): void {
  const { shop, local } = stores
  const id = cluster ?? (random.bytes(16).toHex() as ClusterId)
  const beginning = skipAhead(summary.index, id)
  const orders = erased.filter((one): one is OrderId => one.startsWith('o'))
  const users = erased.filter((one): one is UserId => !one.startsWith('o'))
  shop.transaction((tables) => {
    // Move cluster time forward to now, however old the backup is. A restore trusts the clock of the host on
    // which the operator runs it.
    tables.setClusterTimeMs(Math.max(tables.clusterTimeMs(), nowMs))
    tables.setCalendar(initialCalendar)
    const { cluster: parent, index, members } = summary
    const replaced = mergeIndexes(listReplaced?.(tables.timelines.all()[0]?.parent ?? parent), {
      [parent]: index,
    })
    forkTimeline(tables, { id, parent, members, isCopy, isRecovery: false, replaces: replaced })
    tables.versions.skipTo(skipAhead(tables.versions.current().version, id))
    eraseRestored(tables, shop.application.modules, { users, orders }, beginning)
  })
  local.transaction(() => {
    for (const user of users) local.eraseUser(user)
  })
  stores.begin(id, beginning)
}
