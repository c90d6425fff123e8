import { sumBy } from 'es-toolkit/math'
import { SizedCache } from '#util/cache-budget.ts'
import { hasErrorCode } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { imageSizeBytesMax, type ImageName } from '#util/image.ts'
import { LruMap } from '#util/lru.ts'
import { isValidImageFile } from './file.ts'
import type { ImageContext } from './inventory.ts'
import { chunkSizeBytesMax, imageGetRpc, imageStoreRpc } from './messages.ts'

const requestOptions = { timeoutMs: 10_000, lane: 'bulk' } as const
const chunkSizeBytesMin = 16 * 1024
/**
 * The chunk size doubles while chunks arrive within this time, and halves otherwise. The time is short,
 * because messages about orders have to wait behind a chunk on the same connection.
 */
const quickChunkMs = 500
/** The most memory that interrupted downloads take together. */
const partialSizeBytesMax = 16 * imageSizeBytesMax
const peersMax = 1_000

/**
 * Copies image files between members in chunks. An interrupted download resumes where it stopped, even if it
 * continues from a different member.
 */
export function createImageTransfers(
  { clock, imageStorage, logger, rpc }: ImageContext,
  readVerified: (name: ImageName) => Promise<Uint8Array | null>,
) {
  const partialFiles = new SizedCache<ImageName, Buffer[]>(partialSizeBytesMax)
  const chunkSizes = new LruMap<MemberId, number>(peersMax)
  /** The running calls of `push`, each with the offset of the last chunk that its member has requested. */
  const pushes = new Set<{ readonly member: MemberId; readonly name: ImageName; offset: number }>()
  rpc.handle(imageGetRpc, async (from, { name, offset, sizeBytesMax }) => {
    for (const push of pushes) if (push.member === from && push.name === name) push.offset = offset
    const bytes =
      offset === 0
        ? (await readVerified(name))?.subarray(0, sizeBytesMax)
        : await imageStorage.read(name, offset, sizeBytesMax)
    return { bytes: bytes?.toBase64() ?? null }
  })

  /**
   * Downloads and verifies an image. Returns `absent` if the member has no intact copy, and `failed` if a
   * later attempt may succeed. Calls for the same image must not overlap.
   */
  async function download(member: MemberId, name: ImageName): Promise<Uint8Array | 'absent' | 'failed'> {
    const chunks = partialFiles.get(name) ?? []
    const isResumed = chunks.length > 0
    let offset = sumBy(chunks, (chunk) => chunk.length)
    while (offset <= imageSizeBytesMax) {
      const sizeBytesMax = chunkSizes.get(member) ?? chunkSizeBytesMin
      const sentAtMs = clock.monotonicMs()
      const response = await rpc.tryRequest(
        member,
        imageGetRpc,
        { name, offset, sizeBytesMax },
        requestOptions,
      )
      const isQuick = response !== null && clock.monotonicMs() - sentAtMs < quickChunkMs
      if (!isQuick) chunkSizes.set(member, Math.max(chunkSizeBytesMin, sizeBytesMax / 2))
      if (response === null) return 'failed'
      if (response.bytes === null) return 'absent'
      const chunk = Buffer.from(response.bytes, 'base64')
      chunks.push(chunk)
      offset += chunk.length
      if (chunk.length < sizeBytesMax) break
      partialFiles.set(name, chunks, offset)
      if (isQuick) chunkSizes.set(member, Math.min(chunkSizeBytesMax, 2 * sizeBytesMax))
    }
    partialFiles.delete(name)
    const file = Buffer.concat(chunks)
    if (isValidImageFile(name, file)) return file
    // If the download was resumed, start over before blaming this member: the corrupt bytes may have come
    // from the member that sent the first part.
    if (isResumed) return await download(member, name)
    logger.warn({ member, image: name }, 'a member sent a corrupt image')
    return 'absent'
  }

  return {
    download,

    /**
     * Asks a member to download an image from this node and store it. The request is repeated after a timeout
     * for as long as the download makes progress.
     *
     * @throws like `Transport.request`
     */
    async push(member: MemberId, name: ImageName): Promise<void> {
      const push = { member, name, offset: 0 }
      pushes.add(push)
      try {
        for (let reached = 0; ; reached = push.offset) {
          try {
            await rpc.request(member, imageStoreRpc, { name }, requestOptions)
            return
          } catch (error) {
            if (!hasErrorCode(error, 'outcome-unknown') || push.offset <= reached) throw error
          }
        }
      } finally {
        pushes.delete(push)
      }
    },
  }
}

/** The service that `createImageTransfers` returns. */
export type ImageTransfers = ReturnType<typeof createImageTransfers>
