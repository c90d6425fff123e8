/** Parses JSON. Returns `undefined` if the text is invalid. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/**
 * Returns whether two JSON values are equal, whatever the order of their keys. Undefined fields don't count.
 */
export function isSameJson(one: unknown, other: unknown): boolean {
  if (one === other) return true
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false
  if (Array.isArray(one) !== Array.isArray(other)) return false
  const left = new Map(Object.entries(one))
  const right = new Map(Object.entries(other))
  return [...new Set([...left.keys(), ...right.keys()])].every((key) =>
    isSameJson(left.get(key), right.get(key)),
  )
}

/**
 * Returns the path of the first field of a JSON value that its copy lacks, such as `lines.0.note`, or null if
 * the copy has them all.
 */
export function findMissingField(original: unknown, copy: unknown): string | null {
  return listMissingFields(original, copy)[0] ?? null
}

/** Like `findMissingField`, but returns the paths of all such fields. */
export function listMissingFields(original: unknown, copy: unknown): string[] {
  if (original === copy || !original || !copy || typeof original !== 'object' || typeof copy !== 'object')
    return []
  const paths: string[] = []
  for (const [name, value] of Object.entries(original)) {
    if (!Object.hasOwn(copy, name)) paths.push(name)
    else for (const path of listMissingFields(value, Reflect.get(copy, name))) paths.push(`${name}.${path}`)
  }
  return paths
}
