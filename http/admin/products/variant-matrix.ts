/** A variant row of the product form. `values` has one entry per option, empty if the variant has no value for it. */
export type VariantRow = {
  /** The variant's id, if it is saved. */
  readonly id?: string
  readonly sku: string
  readonly name: string
  readonly price: string
  readonly values: readonly string[]
}

function isVariant({ id = '', sku }: VariantRow): boolean {
  return id !== '' || sku !== ''
}

function cartesianProduct(values: readonly (readonly string[])[]): string[][] {
  return values.reduce<string[][]>(
    (all, own) => all.flatMap((one) => own.map((value) => [...one, value])),
    [[]],
  )
}

function toSkuCode(value: string): string {
  return value
    .toUpperCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
}

function toSkuSuffix(values: readonly string[]): string {
  return values
    .filter((value) => value !== '')
    .map((value) => `-${toSkuCode(value)}`)
    .join('')
}

/**
 * Returns the prefix for generated SKUs. It is the part of an existing SKU that precedes the option values or, if no SKU
 * has that form, is derived from the product's handle.
 */
function findSkuPrefix(lines: readonly VariantRow[], handle: string): string {
  for (const { sku, values } of lines) {
    const suffix = toSkuSuffix(values)
    if (sku !== '' && sku.toUpperCase().endsWith(suffix)) return sku.slice(0, sku.length - suffix.length)
  }
  return toSkuCode(handle)
}

function claimUniqueSku(wanted: string, taken: Set<string>): string {
  let sku = wanted
  for (let number = 2; taken.has(sku.toUpperCase()); number += 1) sku = `${wanted}-${number}`
  taken.add(sku.toUpperCase())
  return sku
}

/** Suggests a new variant's price: that of the row in `lines` that has the most option values in common with it. */
function suggestPrice(values: readonly string[], lines: readonly VariantRow[]): string {
  let best = { similarity: -1, price: '' }
  for (const line of lines) {
    const similarity = line.values.filter((value, option) => value === values[option]).length
    if (line.price !== '' && similarity > best.similarity) best = { similarity, price: line.price }
  }
  return best.price
}

/**
 * Returns a row for every combination of option values, keeping existing rows and proposing a SKU and price for new rows.
 * Null if there would be more than `linesMax`.
 */
export function buildVariantMatrix(
  values: readonly (readonly string[])[],
  lines: readonly VariantRow[],
  { handle, linesMax }: { readonly handle: string; readonly linesMax: number },
): VariantRow[] | null {
  const count = values.reduce((product, own) => product * own.length, 1)
  if (count > linesMax) return null
  const combinations = cartesianProduct(values)
  const unmatched = new Set(lines)
  const matched = new Map<string[], VariantRow>()
  const match = (fits: (own: string, wanted: string | undefined) => boolean): void => {
    for (const wanted of combinations.filter((combination) => !matched.has(combination))) {
      const line = [...unmatched].find((one) =>
        one.values.every((value, option) => fits(value, wanted[option])),
      )
      if (line === undefined) continue
      unmatched.delete(line)
      matched.set(wanted, line)
    }
  }
  match((own, wanted) => own === wanted)
  // Second pass: a variant that lacks a value for a new option gets the first unassigned combination that fits it.
  match((own, wanted) => own === '' || own === wanted)
  const taken = new Set(lines.map(({ sku }) => sku.toUpperCase()))
  const prefix = findSkuPrefix(lines, handle)
  const rows = combinations.map((wanted) => {
    const line = matched.get(wanted)
    if (line !== undefined && isVariant(line)) return { ...line, values: wanted }
    const price = line?.price || suggestPrice(wanted, lines)
    return { sku: claimUniqueSku(`${prefix}${toSkuSuffix(wanted)}`, taken), name: '', price, values: wanted }
  })
  const others = [...unmatched].filter(isVariant)
  return rows.length + others.length > linesMax ? null : [...rows, ...others]
}
