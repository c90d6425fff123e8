/** Proposes a variant for each combination of option values. It keeps those that are there. */

/** One line of the form. `values`: one for each option, empty where the variant has none yet. */
export type Line = {
  readonly sku: string
  readonly name: string
  readonly price: string
  readonly values: readonly string[]
}

function combinationsOf(values: readonly (readonly string[])[]): string[][] {
  return values.reduce<string[][]>(
    (all, own) => all.flatMap((one) => own.map((value) => [...one, value])),
    [[]],
  )
}

function codeOf(value: string): string {
  return value
    .toUpperCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
}

function suffixOf(values: readonly string[]): string {
  return values
    .filter((value) => value !== '')
    .map((value) => `-${codeOf(value)}`)
    .join('')
}

/** The common prefix of a product's SKUs, before the codes of the values. */
function stemOf(lines: readonly Line[], handle: string): string {
  for (const { sku, values } of lines) {
    const suffix = suffixOf(values)
    if (sku !== '' && sku.toUpperCase().endsWith(suffix)) return sku.slice(0, sku.length - suffix.length)
  }
  return codeOf(handle)
}

function isFree(sku: string, taken: ReadonlySet<string>): boolean {
  return !taken.has(sku.toUpperCase())
}

function freeSku(wanted: string, taken: Set<string>): string {
  let sku = wanted
  for (let number = 2; !isFree(sku, taken); number += 1) sku = `${wanted}-${number}`
  taken.add(sku.toUpperCase())
  return sku
}

/** The price of the variant that is most like it. */
function priceFor(values: readonly string[], lines: readonly Line[]): string {
  let best = { likeness: -1, price: '' }
  for (const line of lines) {
    const likeness = line.values.filter((value, option) => value === values[option]).length
    if (line.price !== '' && likeness > best.likeness) best = { likeness, price: line.price }
  }
  return best.price
}

/** Null when there would be more than `linesMax`. `handle` names SKUs where there are none to follow. */
export function combined(
  values: readonly (readonly string[])[],
  lines: readonly Line[],
  { handle, linesMax }: { readonly handle: string; readonly linesMax: number },
): Line[] | null {
  const count = values.reduce((product, own) => product * own.length, 1)
  if (count > linesMax) return null
  const combinations = combinationsOf(values)
  const left = new Set(lines)
  const kept = new Map<string[], Line>()
  const keep = (fits: (own: string, wanted: string | undefined) => boolean): void => {
    for (const wanted of combinations.filter((combination) => !kept.has(combination))) {
      const line = [...left].find((one) => one.values.every((value, option) => fits(value, wanted[option])))
      if (line === undefined) continue
      left.delete(line)
      kept.set(wanted, line)
    }
  }
  keep((own, wanted) => own === wanted)
  // A variant from before the option was added becomes the first that fits.
  keep((own, wanted) => own === '' || own === wanted)
  const taken = new Set(lines.map(({ sku }) => sku.toUpperCase()))
  const stem = stemOf(lines, handle)
  const made = combinations.map((wanted) => {
    const line = kept.get(wanted)
    if (line !== undefined && line.sku !== '') return { ...line, values: wanted }
    const price = line?.price || priceFor(wanted, lines)
    return { sku: freeSku(`${stem}${suffixOf(wanted)}`, taken), name: '', price, values: wanted }
  })
  const others = [...left].filter(({ sku }) => sku !== '')
  return made.length + others.length > linesMax ? null : [...made, ...others]
}
