/** Measures the size of code, and compares two versions of the limits for that size. */

/** The file with the limits, relative to the root. */
export const limitsFile = 'size-limits.json'

/** The most tokens that the code of each top-level folder may have, such as `{ "crdt/": 15000 }`. */
export type Limits = { readonly [folder: string]: number }

const comment = /^\s*(\/\*[^]*?\*\/|\/\/.*)/gm
const importStatement = /^(import|export) [\w\s{},*]+ from '[^']+'$/gm
const token = /'(\\.|[^'\\\n])*'|\w+|\S/g

/**
 * Returns the number of tokens in a file of TypeScript, JavaScript or CSS. A name, a quoted string and a
 * punctuation mark are one token each. Comments and imports don't count. So nobody gains room by cutting a
 * comment, shortening a name or packing lines.
 */
export function countTokens(source: string): number {
  return source.replaceAll(comment, '').replaceAll(importStatement, '').match(token)?.length ?? 0
}

/**
 * Returns the folders whose limit a commit has raised or added without giving a reason. A reason is a line of
 * the commit's `message`, such as `Size-Increase: features/ translations of the catalog`.
 */
export function findUnexplainedIncreases(before: Limits, after: Limits, message: string): string[] {
  const explained = [...message.matchAll(/^Size-Increase: (\S+) +\S/gm)].map(([, folder]) => folder)
  return Object.entries(after)
    .filter(([folder, limit]) => limit > (before[folder] ?? 0) && !explained.includes(folder))
    .map(([folder]) => folder)
}
