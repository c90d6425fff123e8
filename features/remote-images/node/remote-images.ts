import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import { rethrowUnless } from '#util/errors.ts'
import { truncate } from '#util/unicode.ts'
import { hasRequests, startCopying } from './commands.ts'
import {
  copyStatusSchema,
  failuresPerPageMax,
  productsPerFailureMax,
  type CopyFailure,
  type CopyStatus,
} from './status.ts'
import type { RemoteImage, RemoteImageRows } from './table.ts'

/** Timeout for reading the status from a voter. Short, because an administrator is waiting. */
const statusTimeoutMs = 1_500
/** A longer URL, which only a description can hold, is truncated in the list of failures. */
const urlLengthMax = 2_000
const cursorList = 'remote-images'

const statusQuery = query('remote-images', {
  level: 1,
  request: z.object({ after: z.number() }),
  response: copyStatusSchema,
})

/** Starts copying remote images and reports the progress, from any node. */
export function createRemoteImageService({ log, shop }: Core<RemoteImageRows>) {
  log.handleQuery(statusQuery, ({ after }) => readStatus(after))

  function readStatus(after: number): CopyStatus {
    const { pending, stored, copied, failed, pauseReason } = shop.remoteImages.progress()
    const images = shop.remoteImages.listFailures(after, failuresPerPageMax + 1)
    const last = images.length > failuresPerPageMax ? images[failuresPerPageMax - 1] : undefined
    const activity = pauseReason === null ? 'copying' : 'paused'
    return {
      state: hasRequests(shop) ? 'scanning' : pending + stored === 0 ? 'idle' : activity,
      pauseReason,
      pending: pending + stored,
      copied,
      failed,
      failures: images.slice(0, failuresPerPageMax).map(toFailure),
      next: last === undefined ? null : encodeCursor(cursorList, { key: last.id, id: '' }),
    }
  }

  function toFailure({ id, url, state, attempts, failure }: RemoteImage): CopyFailure {
    return {
      url: truncate(url.replace(/^(\w+:\/\/)[^/\\?#]*@/, '$1'), urlLengthMax),
      products: shop.remoteImages.listProducts(id, productsPerFailureMax),
      reason: failure ?? '',
      attempts,
      willRetry: state === 'pending',
    }
  }

  return {
    /**
     * Starts copying the remote images of all products, or only those that failed.
     * @throws SoukError `no-primary`, `outcome-unknown`
     */
    async copy(scope: 'catalog' | 'failures'): Promise<void> {
      await log.submit(startCopying, { scope })
    },

    /**
     * Returns the progress, and the failures after `cursor`.
     * @throws SoukError `no-primary`, `invalid-request`
     */
    async status(cursor?: string): Promise<CopyStatus> {
      const request = {
        after: cursor === undefined ? 0 : Number(decodeCursor(cursorList, 'number', cursor).key),
      }
      try {
        return await log.query(statusQuery, request, { timeoutMs: statusTimeoutMs })
      } catch (error) {
        rethrowUnless(error, 'no-primary')
        return await log.query(statusQuery, request, { isLinearizable: false, timeoutMs: statusTimeoutMs })
      }
    },
  }
}
