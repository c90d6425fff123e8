import type { Core } from '#node/core/core.ts'
import { replicasMin, type ImageService } from '#node/shop/images/images.ts'
import { isSoukError } from '#util/errors.ts'
import { formatImageUrl, type ImageSize } from '#util/image.ts'
import { formatMessage, nested, withValues, type Message, type MessageValue } from '#util/message.ts'
import { toExcerpt } from '#util/unicode.ts'
import type { DownloadResult, RemoteImagePorts } from './port.ts'
import type { RemoteImageRows } from './table.ts'

/**
 * Copying pauses when less than 5% of the disk is free, to leave room for orders and carts. On a large disk,
 * the reserve is capped at this size.
 */
const diskReserveBytesMax = 2 * 1024 ** 3
const diskReserveShare = 0.05
/** The longest Retry-After that is honored. */
const retryAfterMsMax = 3_600_000
/** Maximum length of an error message within a reason. */
const detailLengthMax = 200

/** The dependencies of this module's services. */
export type RemoteImageContext = Core<RemoteImageRows> & RemoteImagePorts & { readonly images: ImageService }

/**
 * The outcome of an attempt to copy one remote image into the shop. A `temporary` or `permanent` failure is
 * the fault of the image or its host. `paused` means that the cluster can't store any image now.
 */
export type Attempt =
  | { readonly kind: 'stored'; readonly copy: string }
  | { readonly kind: 'temporary'; readonly reason: Message; readonly retryAfterMs: number }
  | { readonly kind: 'permanent' | 'paused'; readonly reason: Message }

const replaceAdvice = 'Correct the URL, or upload the image on the product’s page.'
const diskFull: Attempt = { kind: 'paused', reason: 'The primary’s disk is nearly full. Free some space.' }
const noReplica: Attempt = {
  kind: 'paused',
  reason:
    'No second server can store the images. Start the servers that are down, or free space on their disks.',
}

/** Truncates an error message, which may quote a remote host, to one line of well-formed text. */
function cleanDetail(message: Message): MessageValue {
  const text = formatMessage(message)
  const clean = toExcerpt(text, detailLengthMax).trim()
  return clean === text ? nested(message) : clean
}

function unusable(message: Message): Attempt {
  return {
    kind: 'permanent',
    reason: withValues('The image can’t be copied: {reason}. {advice}', {
      reason: cleanDetail(message),
      advice: nested(replaceAdvice),
    }),
  }
}

function classifyFailure(result: Exclude<DownloadResult, { kind: 'body' }>): Attempt {
  if (result.kind !== 'status') {
    if (result.kind === 'refused') return unusable(result.reason)
    const reason = withValues(
      'The download failed: {reason}. Check that the host is up, and that the shop’s servers can reach it.',
      { reason: cleanDetail(result.reason) },
    )
    return { kind: 'temporary', reason, retryAfterMs: 0 }
  }
  const { status, retryAfterMs } = result
  if (status === 408 || status === 429 || status >= 500) {
    const reason = withValues('The host is busy or broken (HTTP {status}). Retry when it works again.', {
      status,
    })
    return { kind: 'temporary', reason, retryAfterMs: Math.min(retryAfterMs, retryAfterMsMax) }
  }
  const reason =
    status === 401 || status === 403
      ? withValues('The host denied access (HTTP {status}). {advice}', {
          status,
          advice: nested('Turn off its password or hotlink protection and retry, or upload the image.'),
        })
      : withValues('The host has no image at this URL (HTTP {status}). {advice}', {
          status,
          advice: nested(replaceAdvice),
        })
  return { kind: 'permanent', reason }
}

async function store(
  { images, members, resizeImage }: RemoteImageContext,
  bytes: Uint8Array,
): Promise<Attempt> {
  const sizes = await resizeImage(bytes)
  const { name, acks } = await images.add(sizes)
  // Pause copying unless enough nodes have stored the image. An ordinary upload may succeed with a single
  // replica. But a downloaded image replaces the product's working link to the remote host, so losing its
  // only replica would break a product that was fine before.
  if (acks < Math.min(replicasMin, members.list().length)) return noReplica
  const { width, height } = sizes.at(-1) as ImageSize
  return { kind: 'stored', copy: formatImageUrl({ name, width, height }) }
}

/** Downloads an image, and stores it like an upload. Never rejects. */
export async function attemptCopy(context: RemoteImageContext, url: string): Promise<Attempt> {
  try {
    const { freeBytes, sizeBytes } = context.diskSpace()
    if (freeBytes < Math.min(diskReserveBytesMax, sizeBytes * diskReserveShare)) return diskFull
    const result = await context.download(url)
    return result.kind === 'body' ? await store(context, result.bytes) : classifyFailure(result)
  } catch (error) {
    const [code, message] = isSoukError(error) ? [error.code, error.source.message] : [null, String(error)]
    if (code === 'invalid-request' || code === 'too-large') return unusable(message)
    if (code === 'disk-full') return diskFull
    if (code === 'no-primary') return noReplica
    return {
      kind: 'paused',
      reason: withValues('The primary can’t store images: {reason}.', { reason: cleanDetail(message) }),
    }
  }
}
