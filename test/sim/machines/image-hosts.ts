import type { DownloadResult, RemoteImagePorts } from '#features/remote-images/node/port.ts'
import { SoukError } from '#util/errors.ts'
import type { ImageSize } from '#util/image.ts'
import type { SimClock } from './scheduler.ts'

/** How long a simulated download takes. */
const downloadMs = 200

/** Returns a download whose body the simulated decoder accepts. Different names give different images. */
export function photo(name: string): DownloadResult {
  return { kind: 'body', bytes: Buffer.from(`photo ${name}`) }
}

/**
 * The hosts outside the cluster from which nodes copy images, and a decoder for their files. Tests replace
 * both.
 */
export class ImageHosts {
  /** Every URL that was requested, in order. */
  readonly requests: string[] = []

  respond = (_url: string): DownloadResult | Promise<DownloadResult> => ({
    kind: 'no-response',
    reason: 'connection refused',
  })

  resize: RemoteImagePorts['resizeImage'] = async (bytes): Promise<ImageSize[]> => {
    if (!Buffer.from(bytes).toString().startsWith('photo '))
      throw new SoukError('invalid-request', 'the file is not a supported image')
    return [{ width: 160, height: 120, bytes }]
  }

  async download(url: string, clock: SimClock): Promise<DownloadResult> {
    this.requests.push(url)
    const result = await this.respond(url)
    return await new Promise((resolve) => void clock.timer(downloadMs, () => resolve(result)))
  }
}
