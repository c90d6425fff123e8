/**
 * Joins small pieces of a byte stream into blocks of at least `sizeBytesMin`. The last block may be smaller.
 */
export async function* joinPieces(
  pieces: AsyncIterable<Uint8Array>,
  sizeBytesMin: number,
): AsyncGenerator<Uint8Array> {
  const block: Uint8Array[] = []
  let sizeBytes = 0
  for await (const piece of pieces) {
    block.push(piece)
    sizeBytes += piece.byteLength
    if (sizeBytes < sizeBytesMin) continue
    yield Buffer.concat(block.splice(0))
    sizeBytes = 0
  }
  yield Buffer.concat(block)
}
