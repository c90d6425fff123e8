import type { CacheStorage } from '#node/shop/search/cache/file.ts'

/** The cache files of a simulated host. */
export class MemoryCacheStorage implements CacheStorage {
  sourceHash = 'simulated'
  readonly files = new Map<string, Buffer>()

  async read(name: string, start: number, buffers: readonly Uint8Array[]): Promise<boolean> {
    const file = this.files.get(name)
    let end = start
    for (const buffer of buffers) buffer.set(file?.subarray(end, (end += buffer.length)) ?? [])
    return file !== undefined && end <= file.length
  }

  async write(name: string, buffers: readonly Uint8Array[]): Promise<void> {
    this.files.set(name, Buffer.concat(buffers))
  }
}
