/** Downloads remote images. It applies the same SSRF protection as webhooks, again at each redirect. */

import type { IncomingMessage } from 'node:http'
import type { Download, DownloadResult } from '#features/remote-images/node/port.ts'
import { withValues, type Message } from '#util/message.ts'
import { readAtMost } from '#util/streams.ts'
import {
  DeadlineError,
  ForbiddenAddressError,
  createSender,
  describeError,
  parseRetryAfterMs,
  withDeadline,
  type ResolveHost,
  type Send,
} from './http-client.ts'

/** Timeouts for the head of each response, and for a whole download. The latter allows 20 MB at 3 Mbit/s. */
const defaultTimeouts = { headMs: 15_000, totalMs: 60_000 }
const redirectsMax = 5
const redirectStatuses: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])
/**
 * The headers of a download. `accept` doesn't name WebP, because CDNs would then send a lossy conversion
 * instead of the original.
 */
const headers = { accept: 'image/*', 'user-agent': 'Souk (copying product images)' }

type Options = {
  readonly toPrivate: boolean
  readonly sizeBytesMax: number
  readonly timeouts?: typeof defaultTimeouts
}

function refused(reason: Message): DownloadResult {
  return { kind: 'refused', reason }
}

/**
 * Sends a GET. If the address policy forbids plain HTTP, retries the same URL with HTTPS, as browsers do for
 * the images of a secure page.
 */
async function get(send: Send, url: URL, signal: AbortSignal): Promise<IncomingMessage> {
  try {
    return await send(url, { method: 'GET', headers, signal })
  } catch (error) {
    if (!(error instanceof ForbiddenAddressError) || url.protocol !== 'http:' || url.port !== '') throw error
    url.protocol = 'https:'
    return await get(send, url, signal).catch((cause: unknown) => {
      if (cause instanceof ForbiddenAddressError) throw cause
      throw new Error(`${error.message}, which failed with ${describeError(cause)}`, { cause })
    })
  }
}

async function readBody(response: IncomingMessage, sizeBytesMax: number): Promise<DownloadResult> {
  const tooLarge = refused(withValues('it is larger than {size} MB', { size: sizeBytesMax / 2 ** 20 }))
  if (Number(response.headers['content-length']) > sizeBytesMax) return tooLarge
  const bytes = await readAtMost(response, sizeBytesMax)
  return bytes === null ? tooLarge : { kind: 'body', bytes }
}

/** Returns a function that downloads a URL. `toPrivate` allows private addresses. */
export function createDownloader(options: Options, findHost?: ResolveHost): Download {
  const { toPrivate, sizeBytesMax, timeouts = defaultTimeouts } = options
  const send = createSender(toPrivate, findHost)

  async function follow(url: URL | null, redirects: number, signal: AbortSignal): Promise<DownloadResult> {
    if (url === null || !/^https?:$/.test(url.protocol))
      return refused(redirects === 0 ? 'the URL is not valid' : 'it redirects to a URL that is not valid')
    const response = await withDeadline(timeouts.headMs, (head) =>
      get(send, url, AbortSignal.any([signal, head])),
    )
    const { statusCode: status = 0, headers: received } = response
    try {
      if (status === 200) return await readBody(response, sizeBytesMax)
    } finally {
      // Release the response. This closes the connection only if the body has not been read.
      response.destroy()
    }
    if (!redirectStatuses.has(status) || received.location === undefined)
      return { kind: 'status', status, retryAfterMs: parseRetryAfterMs(received['retry-after']) }
    if (redirects === redirectsMax)
      return refused(withValues('it redirects more than {count} times', { count: redirectsMax }))
    // Node decodes headers as Latin-1, but browsers read a location as UTF-8.
    const location = Buffer.from(received.location, 'latin1').toString()
    return await follow(URL.parse(location, url.href), redirects + 1, signal)
  }

  return async (url) => {
    try {
      return await withDeadline(timeouts.totalMs, (signal) => follow(URL.parse(url), 0, signal))
    } catch (error) {
      const reason = error instanceof DeadlineError ? error.reason : describeError(error)
      return error instanceof ForbiddenAddressError ? refused(reason) : { kind: 'no-response', reason }
    }
  }
}
