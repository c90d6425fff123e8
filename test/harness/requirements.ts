/**
 * What tests need beyond `npm ci`. A missing program fails the test in CI. Elsewhere the test is skipped, and
 * the reporter ends the run with a line that names the program and how to install it.
 */

import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'

/**
 * Where `scripts/install-s3-servers` puts its programs. It comes first, because Debian's rclone has no S3
 * server.
 */
const s3Servers = join(homedir(), '.cache/souk/s3-servers/bin')
// Debian installs nginx, haproxy and nft in /usr/sbin, outside the PATH of users other than root.
process.env['PATH'] = [s3Servers, process.env['PATH'], '/usr/sbin'].join(delimiter)

/** A program or platform that a test needs. */
export type Requirement = {
  readonly name: string
  readonly isMet: boolean
  /**
   * How to meet the requirement, usually a command. Null if `.ci/run` can't install what is missing, such as
   * another platform. CI then skips the test too.
   */
  readonly remedy: string | null
}

declare module 'vitest' {
  interface TaskMeta {
    /** The unmet requirements that made the test, or a part of it, skip. */
    missing?: readonly Requirement[]
  }
}

/** Returns the path of the first of these programs that is on `PATH`, or undefined. */
export function findProgram(...names: readonly string[]): string | undefined {
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  return names.flatMap((name) => directories.map((directory) => join(directory, name))).find(existsSync)
}

/** Returns the command that installs a package, given its names in Debian and in Homebrew. */
export function installCommand(debian: string, homebrew = debian): string {
  return process.platform === 'darwin' ? `brew install ${homebrew}` : `apt-get install ${debian}`
}

/** Requires a program on `PATH`. `packageName` is the package that provides it. */
export function program(name: string, packageName = name): Requirement {
  return { name, isMet: findProgram(name) !== undefined, remedy: installCommand(packageName) }
}

/** Requires Linux. */
export const linux: Requirement = { name: 'Linux', isMet: process.platform === 'linux', remedy: null }

/**
 * Returns the unmet requirements. If one of them needs another platform, returns only that one.
 *
 * @throws In CI (`CI` is set), if a requirement with a remedy is not met.
 */
export function findMissing(requirements: readonly Requirement[], env = process.env): Requirement[] {
  const missing = requirements.filter(({ isMet }) => !isMet)
  const otherMachine = missing.find(({ remedy }) => remedy === null)
  if (otherMachine !== undefined) return [otherMachine]
  const isCi = !['', 'false', '0'].includes(env['CI'] ?? '')
  if (isCi && missing.length > 0) throw new Error(`CI must run every test. ${formatMissing(missing)}`)
  return missing
}

/**
 * Returns the options of a test or suite that runs only if all requirements are met.
 *
 * @example test('completes in zsh', needs(program('zsh')), () => {})
 * @throws As {@link findMissing} does.
 */
export function needs(...requirements: readonly Requirement[]): {
  skip: boolean
  meta: { missing: Requirement[] }
} {
  const missing = findMissing(requirements)
  return { skip: missing.length > 0, meta: { missing } }
}

/** Returns one sentence that names each requirement once, with its remedy. */
export function formatMissing(missing: readonly Requirement[]): string {
  const named = missing.map(({ name, remedy }) => (remedy === null ? name : `${name} (${remedy})`))
  return `Missing: ${[...new Set(named)].toSorted().join(', ')}.`
}
