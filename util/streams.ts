/** Reads a stream of bytes into memory, with a bound. */

/** Bytes in pieces, such as the body of a response. */
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** Returns the first `sizeBytes` of a stream, or all of a shorter stream. A longer stream is closed. */
export async function readPrefix(chunks: Chunks, sizeBytes: number): Promise<Buffer> {
  const read: Uint8Array[] = []
  let readSizeBytes = 0
  for await (const chunk of chunks) {
    read.push(chunk)
    readSizeBytes += chunk.length
    if (readSizeBytes >= sizeBytes) break
  }
  return Buffer.concat(read).subarray(0, sizeBytes)
}

/** Returns all bytes of a stream. If it has more than `sizeBytesMax`, closes the stream and returns null. */
export async function readAtMost(chunks: Chunks, sizeBytesMax: number): Promise<Buffer | null> {
  const bytes = await readPrefix(chunks, sizeBytesMax + 1)
  return bytes.length > sizeBytesMax ? null : bytes
}

/** Returns a Buffer that shares the memory of `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
