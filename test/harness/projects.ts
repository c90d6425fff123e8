/**
 * Decides when a test file runs (its tier) and how (its Vitest project). Both follow from its folder, unless
 * a `@module-tag` comment in the file names another tier or project.
 */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { tiers, type Tier } from './settings.ts'

/** A Vitest project: test files that share isolation, concurrency and timeout settings. */
export type Project = {
  readonly name: string
  /** Folders below `test/`. A file belongs to the project with the longest folder that contains it. */
  readonly folders: readonly string[]
  /** Groups run one after the other, lowest first, so that CPU-bound tests never run beside deadlines. */
  readonly group: number
  /** How many files of the group run at once. */
  readonly workers: number
  /** Whether each file gets a new process. Otherwise a worker loads the product once for all its files. */
  readonly isIsolated: boolean
  /** Whether its files can mock modules. Vite then loads the product, which is slower than Node.js. */
  readonly canMock: boolean
  /** Whether its nodes start from the bundle, which the run then builds once. */
  readonly usesBundle: boolean
  /** The timeout of each test and hook. */
  readonly timeoutMs: number
}

/** The timeout only ends a test that hangs. It is far above what a busy machine needs. */
const defaults = {
  folders: [],
  workers: 2,
  isIsolated: false,
  canMock: false,
  usesBundle: false,
  timeoutMs: 600_000,
}
const inProcess = { ...defaults, group: 0 }
const bundled = { ...defaults, usesBundle: true }

const projects: readonly Project[] = [
  { ...inProcess, name: 'modules', folders: ['', 'chaos/checkers/'] },
  // For files that mock module exports or measure their whole process.
  { ...inProcess, name: 'isolated', isIsolated: true, canMock: true },
  // The simulator starts one process per core.
  { ...defaults, name: 'simulator', group: 1, workers: 1, isIsolated: true, timeoutMs: 3_600_000 },
  // For files that test how a checkout starts its nodes.
  { ...defaults, name: 'sources', group: 2 },
  { ...bundled, name: 'clusters', folders: ['processes/'], group: 2 },
  // For files that use real sockets and timers in their own process.
  { ...defaults, name: 'deadlines', group: 3, isIsolated: true },
  // For files that need both cores, or add IP addresses, which makes Chromium abort requests.
  { ...bundled, name: 'load', folders: ['chaos/'], group: 4, workers: 1 },
  // For files that often wait, and run no elections that CPU contention could disturb.
  { ...bundled, name: 'end-to-end', folders: ['browser/'], group: 5, workers: 3 },
]

const tierFolders: readonly { readonly name: Tier; readonly folders: readonly string[] }[] = [
  { name: 'quick', folders: [''] },
  {
    name: 'gate',
    folders: ['http/', 'node/shop/', 'node/ops/', 'chaos/checkers/', 'sim/faults/', 'sim/machines/'],
  },
  { name: 'all', folders: ['processes/', 'browser/', 'chaos/', 'sim/'] },
]

/** The tags that a test or a file can have. Vitest rejects others. */
export const tags = [
  { name: 'scale', description: 'Needs a second of CPU time or more. `npm test` leaves it to the gate.' },
  ...tiers.map((name) => ({ name, description: `The file is in the tier ${name}.` })),
  ...projects.map(({ name }) => ({ name, description: `The file is in the project ${name}.` })),
]

const root = join(import.meta.dirname, '../..')

/** Returns the projects that have files in a tier, each with those files, as paths from the root. */
export function selectProjects(tier: Tier): (Project & { readonly files: string[] })[] {
  const files = globSync('test/**/*.test.ts', { cwd: root })
    .toSorted()
    .map((path) => {
      const source = readFileSync(join(root, path), 'utf8')
      const own = [...source.matchAll(/^\/\/ @module-tag (\S+)$/gm)].flatMap(([, tag]) => tag ?? [])
      const kinds = /\btags: 'scale'/.test(source) ? [own, [...own, 'scale']] : [own]
      const isInTier = kinds.some((kind) => isTestInTier(tier, path, kind))
      return { path, isInTier, project: choose(projects, path, own)[0] }
    })
  return projects
    .map((project) => ({
      ...project,
      files: files.filter((file) => file.isInTier && file.project === project).map(({ path }) => path),
    }))
    .filter((project) => project.files.length > 0)
}

/** Returns whether a tier runs a test. `file` is a path from the root, and `testTags` include the file's. */
export function isTestInTier(tier: Tier, file: string, testTags: readonly string[]): boolean {
  const chosen = choose(tierFolders, file, testTags).map(({ name }) =>
    name === 'quick' && testTags.includes('scale') ? 'gate' : name,
  )
  return tier === 'all' || chosen.includes(tier)
}

/** Returns the choices that the tags name, or else the one with the longest folder that contains the file. */
function choose<Choice extends Pick<Project, 'name' | 'folders'>>(
  choices: readonly Choice[],
  file: string,
  fileTags: readonly string[],
): Choice[] {
  const tagged = choices.filter(({ name }) => fileTags.includes(name))
  if (tagged.length > 0) return tagged
  const depth = ({ folders }: Choice): number =>
    Math.max(...folders.filter((folder) => file.startsWith(`test/${folder}`)).map(({ length }) => length), -1)
  return choices.toSorted((one, other) => depth(other) - depth(one)).slice(0, 1)
}
