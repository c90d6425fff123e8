/** The two sources from which a node learns of images: its peers, and the references in the shop. */

import { rethrowUnexpected } from '#util/errors.ts'
import type { CatalogVersion, MemberId } from '#util/ids.ts'
import { findImageNames } from '#util/image.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import type { FetchQueue } from './fetch-queue.ts'
import type { ImageContext } from './inventory.ts'
import { unreferencedRetentionMs } from './maintenance.ts'
import { imageListRpc, imagesHeartbeat } from './messages.ts'
import { findReferences } from './references.ts'

const listOptions = { timeoutMs: 2_000, lane: 'bulk' } as const

/**
 * Progress in reading a peer's image list. `cursor` is how far the list has been read. `announced` is where
 * the list ended, according to the peer's heartbeat, at the start of the last read that reached the end.
 */
type Listing = { readonly cursor: string | null; readonly announced: string | undefined }

/** Follows the image lists of the other members, and queues the images that this node lacks. */
export function createPeerLists(context: ImageContext, { absent, want }: FetchQueue) {
  const { clusterTime, failureDetector, logger, members, rpc } = context
  const listings = new Map<MemberId, Listing>()

  function hasNewImages(member: MemberId): boolean {
    const announced = imagesHeartbeat.read(failureDetector.get(member) ?? {}).imageCursor
    const listing = listings.get(member)
    return announced !== undefined && announced !== listing?.announced && announced !== listing?.cursor
  }

  async function listPeers(peers: readonly MemberId[]): Promise<void> {
    const lists = peers.map((member) =>
      listPeer(member).catch((error: unknown) => {
        rethrowUnexpected(error)
        logger.debug({ member, reason: error.message }, 'failed to list the images of a member')
      }),
    )
    await Promise.all(lists)
  }

  async function listPeer(member: MemberId): Promise<void> {
    const announced = imagesHeartbeat.read(failureDetector.get(member) ?? {}).imageCursor
    for (let isLast = false; !isLast;) {
      const before = listings.get(member)
      const request = { after: before?.cursor ?? null }
      const page = await rpc.request(member, imageListRpc, request, listOptions)
      // Skip images that have been unreferenced for longer than the retention period. Otherwise this node
      // would fetch an image that it has garbage-collected from a peer that still has it.
      const expiredBeforeMs = clusterTime.persistedMs() - unreferencedRetentionMs
      for (const image of page.images)
        if (image.neededAtMs >= expiredBeforeMs || absent.has(image.name)) want(image)
      isLast = page.isLast
      listings.set(member, { cursor: page.cursor, announced: isLast ? announced : before?.announced })
    }
  }

  return {
    hasNewImages,
    listPeers,
    listPeer,
    forgetRemoved: (): void => {
      for (const id of listings.keys()) if (members.get(id) === null) listings.delete(id)
    },
  }
}

/** Searches the shop for references to images, and queues the images that this node lacks. */
export function createScanner(context: ImageContext, { want }: FetchQueue) {
  const { catalogReplicator, clock, clusterTime, shop } = context
  /**
   * The last catalog version that was searched for image references. Null if the whole catalog must be
   * searched.
   */
  let scanned: CatalogVersion | null = null
  /** Counts installed snapshots, so that a running catalog scan can detect that the catalog was replaced. */
  let replacementCount = 0

  /**
   * Queues the images that one catalog version references. Falls back to a full scan if the version is not
   * retained.
   */
  function scanVersion(version: CatalogVersion): void {
    const text = shop.versions.text(version)
    for (const name of findImageNames(text ?? '')) want({ name, neededAtMs: clusterTime.nowMs() })
    scanned = text === null ? null : version
  }

  return {
    isBehind: (): boolean => scanned !== catalogReplicator.state().version,

    async scan(): Promise<void> {
      while (scanned !== null && scanned < catalogReplicator.state().version) {
        scanVersion(scanned + 1)
        await yieldToEventLoop(clock)
      }
      const { version } = catalogReplicator.state()
      if (scanned === version) return
      const replacements = replacementCount
      for await (const { name } of findReferences(context)) want({ name, neededAtMs: clusterTime.nowMs() })
      if (replacements === replacementCount) scanned = version
    },

    /** Starts over, after a snapshot has replaced the catalog. */
    reset(): void {
      scanned = null
      replacementCount += 1
    },

    /**
     * Scans a new catalog version at once. This node reports that it is behind while a version is unscanned,
     * which would be misleading for a change that adds no images.
     */
    scanNewest(): void {
      if (scanned === catalogReplicator.state().version - 1) scanVersion(scanned + 1)
    },
  }
}
