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

/** The length limit of a page of a list, in characters of JSON. 200 of the largest products would take 400 MB. */
export const pageLengthMax = 4 * 1024 * 1024

/** Returns the first items that fit into a page, and at least one. It reads only one item beyond them. */
export function takePage<T>(
  items: Iterable<T>,
  measure = (item: T) => JSON.stringify([item]).length,
  lengthMax = pageLengthMax,
): T[] {
  const [page = []] = batches(items, { countMax: Infinity, sizeBytesMax: lengthMax }, measure)
  return page
}
