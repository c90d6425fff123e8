/** Splits items, in order, into batches bounded by count and size. An oversized item gets its own batch. */
export function* batches<T>(
  items: Iterable<T>,
  { countMax, sizeBytesMax }: { readonly countMax: number; readonly sizeBytesMax: number },
  measureBytes: (item: T) => number,
): Iterable<T[]> {
  let batch: T[] = []
  let batchSizeBytes = 0
  for (const item of items) {
    const sizeBytes = measureBytes(item)
    if (batch.length >= countMax || (batch.length > 0 && batchSizeBytes + sizeBytes > sizeBytesMax)) {
      yield batch
      batch = []
      batchSizeBytes = 0
    }
    batch.push(item)
    batchSizeBytes += sizeBytes
  }
  if (batch.length > 0) yield batch
}
