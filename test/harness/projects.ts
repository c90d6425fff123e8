/** Lists the test files of a run, and decides how each file runs: in which Vitest project. */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '#test/repository/sources.ts'
import { findShardOfFile, tiers, type Selection, type Tier } from './tiers.ts'

/** A Vitest project: test files that share their settings for isolation and concurrency. */
type Project = {
  readonly name: string
  /**
   * Folders below `test/`. A file belongs to the project with the longest folder that contains the file,
   * unless a `@module-tag` comment in the file names a project.
   */
  readonly folders: readonly string[]
  /** Groups run one after the other, lowest first, so that real nodes never compete with simulations. */
  readonly group: number
  /** How many files of the group run at once. */
  readonly workers: number
  /** Whether each file gets a new process. Otherwise a worker loads the product once for all its files. */
  readonly isIsolated: boolean
  /** Whether its files can mock modules. Vite then loads the product, which is slower than Node.js. */
  readonly canMock: boolean
  /** Whether its nodes start from the bundle, which the run then builds once. */
  readonly usesBundle: boolean
}

const defaults = {
  folders: [],
  workers: 2,
  isIsolated: false,
  canMock: false,
  usesBundle: false,
}

const projects: readonly Project[] = [
  { ...defaults, name: 'modules', folders: ['', 'chaos/checkers/'], group: 0 },
  // For files that mock module exports or measure their whole process.
  { ...defaults, name: 'isolated', group: 0, isIsolated: true, canMock: true },
  // For files that start real nodes or a browser. These files often wait, so three of them share two cores.
  {
    ...defaults,
    name: 'end-to-end',
    folders: ['processes/', 'browser/'],
    group: 1,
    workers: 3,
    usesBundle: true,
  },
  // For files that test how a checkout starts its nodes.
  { ...defaults, name: 'sources', group: 1, workers: 3 },
  // For files that use real sockets and timers in their own process.
  { ...defaults, name: 'deadlines', group: 2, isIsolated: true },
  // For files that need both cores, or add IP addresses, which makes Chromium abort requests.
  { ...defaults, name: 'load', folders: ['chaos/'], group: 3, workers: 1, usesBundle: true },
]

/** The tags that a file can have. Vitest rejects others. */
export const tags = [
  { name: 'slow', description: 'The file takes much longer than the others, so it starts before them.' },
  ...tiers.map(({ name }) => ({ name, description: `The file is in the tier ${name}.` })),
  ...projects.map(({ name }) => ({ name, description: `The file is in the project ${name}.` })),
]

/** A test file. `path` is relative to the root of the repository. */
export type TestFile = {
  readonly path: string
  readonly tier: Tier
  readonly project: Project
  readonly isSlow: boolean
}

/**
 * Returns the tier and the project of a test file, given its path and its content.
 *
 * @throws If the file's tags name two tiers or two projects.
 */
export function classifyFile(path: string, source: string): TestFile {
  const fileTags = [...source.matchAll(/^\/\/ @module-tag (\S+)$/gm)].map(([, tag]) => tag)
  const choose = <Choice extends Pick<Project, 'name' | 'folders'>>(choices: readonly Choice[]): Choice => {
    const [tagged, second] = choices.filter(({ name }) => fileTags.includes(name))
    if (second !== undefined)
      throw new Error(`${path} can't have both tags ${tagged?.name} and ${second.name}`)
    const matchLength = ({ folders }: Choice): number =>
      Math.max(...folders.map((folder) => (path.startsWith(`test/${folder}`) ? folder.length : -1)), -1)
    return tagged ?? choices.toSorted((one, other) => matchLength(other) - matchLength(one))[0]!
  }
  return { path, tier: choose(tiers).name, project: choose(projects), isSlow: fileTags.includes('slow') }
}

/** Returns the test files of a run, ordered by path. */
export function selectFiles({ tiers: selectedTiers, shard }: Selection): TestFile[] {
  return globSync('test/**/*.test.ts', { cwd: root })
    .toSorted()
    .map((path) => classifyFile(path, readFileSync(join(root, path), 'utf8')))
    .filter(({ tier }) => selectedTiers.includes(tier))
    .filter(({ path, tier }) => tier !== 'extended' || shard === null || findShardOfFile(path) === shard)
}
