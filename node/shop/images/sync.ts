import type { Backlog } from '#node/core/cluster/backlog.ts'
import { conflict } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { CoalescedTask, Watermark, every, repeatingTask } from '#util/timing.ts'
import { createFetchQueue, type FetchQueue } from './fetch-queue.ts'
import type { ImageService } from './images.ts'
import type { ImageContext, ImageInventory } from './inventory.ts'
import { imageListRpc, imagesHeartbeat } from './messages.ts'
import { createPeerLists, createScanner } from './sources.ts'

/** Interval at which image replication retries failed requests and disk writes. */
const retryIntervalMs = 2_000
/**
 * How often to ask again for images that no live member had, because an operator may have restored the file.
 */
const retryAbsentIntervalMs = 600_000
/**
 * When a member is being removed, this node compares image lists with it. This is how long it then waits for
 * the missing images to be fetched. Must be shorter than the timeout of the request that asks for the
 * comparison.
 */
const catchUpTimeoutMs = 1_000
const checkFilesIntervalMs = 30_000

type Parts = {
  readonly queue: FetchQueue
  readonly peers: ReturnType<typeof createPeerLists>
  readonly scanner: ReturnType<typeof createScanner>
}

/**
 * Anti-entropy for images: fetches every image that a peer lists or the shop references, and reports the
 * backlog.
 */
export function createImageSync(context: ImageContext, inventory: ImageInventory, images: ImageService) {
  const { catalogReplicator, clock, failureDetector, members, rpc, shop } = context
  const queue = createFetchQueue(context, inventory, images)
  const peers = createPeerLists(context, queue)
  const scanner = createScanner(context, queue)
  const { wake, onHeartbeat } = createRounds(context, inventory, { queue, peers, scanner })

  rpc.handle(imageListRpc, async (_from, { after }) => {
    await inventory.load()
    return inventory.page(after)
  })

  return {
    start(): void {
      shop.replaced.on(() => {
        scanner.reset()
        wake()
      })
      inventory.lost.on((image) => {
        queue.want(image)
        wake()
      })
      inventory.added.on((name) => queue.absent.delete(name))
      failureDetector.changed.on((_member, isAlive) => {
        if (isAlive) queue.retryAbsent()
        wake()
      })
      members.changed.on(() => {
        peers.forgetRemoved()
        queue.retryAbsent()
        wake()
      })
      catalogReplicator.changed.on(() => {
        scanner.scanNewest()
        wake()
      })
      failureDetector.received.on((_message, from) => onHeartbeat(from))
      every(clock, retryIntervalMs, wake)
      every(clock, retryAbsentIntervalMs, queue.retryAbsent)
      const checkFiles = (): Promise<void> => inventory.checkFiles()
      repeatingTask(context, checkFilesIntervalMs, checkFiles, 'failed to read the image directory')
      wake()
    },

    /** Returns all images on this node or any live member, referenced or not, for a backup. */
    async listAll(): Promise<Set<ImageName>> {
      await inventory.load()
      await peers.listPeers(failureDetector.livePeers())
      const names = new Set(queue.wanted.keys())
      for (const { name } of inventory.all()) names.add(name)
      return names
    },
  }
}

/** The object that `createImageSync` returns. */
export type ImageSync = ReturnType<typeof createImageSync>

/** Runs the rounds that list, scan and fetch until nothing is missing, and reports how far they are. */
function createRounds(context: ImageContext, inventory: ImageInventory, { queue, peers, scanner }: Parts) {
  const { clock, failureDetector, fields, logger, replication } = context
  const { absent, review, wanted } = queue
  /** Counts the image sync rounds that ended with nothing left to fetch. */
  let completeRounds = 0
  let isReportedBehind = false
  const rounds = new CoalescedTask(clock, runRound)
  const caughtUp = new Watermark(clock, () => completeRounds)

  fields.provide(imagesHeartbeat, () => {
    isReportedBehind = isBehind()
    const imageCursor = inventory.cursor()
    return imageCursor === null ? {} : { imageCursor }
  })
  replication.register({ kind: 'images', label: 'images', handOff: 'pull' }, { backlog, compareWith })

  function backlog(): Omit<Backlog, 'kind'> {
    const isReviewed = review.isDone()
    const pending = wanted.size + (isReviewed ? 0 : absent.size)
    const total = inventory.count + wanted.size + absent.size
    return { pending, total, unavailable: isReviewed ? absent.size : 0, isBehind: isBehind() }
  }

  function isBehind(): boolean {
    return (
      scanner.isBehind() ||
      wanted.size > 0 ||
      (absent.size > 0 && !review.isDone()) ||
      failureDetector.livePeers().some((id) => failureDetector.get(id) === null || peers.hasNewImages(id))
    )
  }

  async function compareWith(member: MemberId): Promise<void> {
    if (!failureDetector.alive(member)) throw conflict('the member is unreachable')
    await inventory.checkFiles()
    await peers.listPeer(member)
    // Wait for the newly listed images to be fetched. Otherwise, under steady uploads, this node would always
    // report a backlog after a comparison.
    rounds.schedule()
    await caughtUp.reached(completeRounds + 1, catchUpTimeoutMs)
  }

  async function runRound(): Promise<void> {
    try {
      await inventory.load()
      await peers.listPeers(failureDetector.livePeers().filter(peers.hasNewImages))
      await scanner.scan()
      if (await queue.fetchWindow()) return rounds.schedule()
      if (review.isDue()) await review.run()
      if (clock.isStopped || isBehind()) return
      completeRounds += 1
      caughtUp.notify()
      if (isReportedBehind) failureDetector.announce()
    } catch (error) {
      if (!clock.isStopped) logger.error({ error: String(error) }, 'failed to synchronize images')
    }
  }

  return {
    /** Schedules a round if there is anything to do. */
    wake: (): void => {
      if (isBehind() || review.isDue()) rounds.schedule()
    },
    onHeartbeat: (from: MemberId): void => {
      if (peers.hasNewImages(from) || (isReportedBehind && !isBehind())) rounds.schedule()
    },
  }
}
