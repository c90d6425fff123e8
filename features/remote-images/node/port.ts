import type { ImageSize } from '#util/image.ts'
import type { Message } from '#util/message.ts'

/**
 * The result of a download: the body, a status other than 200, a network error or timeout, or a refusal by
 * one of this node's own rules. `retryAfterMs` is 0 if the host asked for no delay.
 */
export type DownloadResult =
  | { readonly kind: 'body'; readonly bytes: Uint8Array }
  | { readonly kind: 'status'; readonly status: number; readonly retryAfterMs: number }
  | { readonly kind: 'no-response' | 'refused'; readonly reason: Message }

/** Downloads a URL, following redirects. Never rejects, and takes bounded time and memory. */
export type Download = (url: string) => Promise<DownloadResult>

/** The functions that the remote images module needs from outside: downloading and resizing. */
export type RemoteImagePorts = {
  readonly download: Download
  /**
   * Validates and encodes an image like an upload, off the event loop.
   * @throws SoukError `invalid-request` or `too-large` for a bad file, `overloaded` if this node can't
   * process images.
   */
  readonly resizeImage: (bytes: Uint8Array) => Promise<ImageSize[]>
}
