/** Assigns every test file to one Vitest project, and selects the projects and files of each tier. */

import { globSync, readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'
import type { Tier } from './settings.ts'

/** A Vitest project: test files that share isolation, concurrency and timeout settings. */
export type Project = {
  readonly name: string
  /** Globs below `test/`. A file belongs to the first project that matches it. */
  readonly globs: readonly string[]
  /** Whether `npm test` runs it. */
  readonly isQuick: boolean
  /** Groups run one after the other, lowest first, so that CPU-bound tests never run beside tests with deadlines. */
  readonly group: number
  /** How many files of the group run at once. */
  readonly workers: number
  /** Whether each file gets a new process, and can mock modules. Otherwise a worker loads the product once for all its files. */
  readonly isIsolated: boolean
  /** The timeout of each test and hook. */
  readonly timeoutMs: number
}

const inProcess = { group: 0, workers: 2, timeoutMs: 120_000 } as const
const withDeadlines = { group: 2, workers: 2, timeoutMs: 300_000, isIsolated: false } as const

const projects: readonly Project[] = [
  // These files mock module exports or measure their whole process.
  {
    name: 'isolated',
    globs: [
      'node/core/sqlite/costs.test.ts',
      'node/core/sqlite/flush.test.ts',
      'node/core/sqlite/wipe-prefetch.test.ts',
      'node/core/state/{large-files,snapshot-fsyncs}.test.ts',
      'node/process/idle-gc.test.ts',
      'node/core/raft/mutants.test.ts',
    ],
    isQuick: true,
    isIsolated: true,
    ...inProcess,
  },
  {
    name: 'directed',
    globs: ['sim/mutants/**', 'sim/{order-steps,simulator,traffic}.test.ts'],
    isQuick: false,
    isIsolated: true,
    ...inProcess,
  },
  // Most tests in these files take a cluster through failures, or start programs, and need a third of a second or more.
  {
    name: 'scenarios',
    globs: [
      'node/core/cluster/{leases,removed-members,voters-cluster,incarnations/{fencing,incarnations}}.test.ts',
      'node/core/homes/{balance,scale-out}.test.ts',
      'node/core/log/wrong-clocks.test.ts',
      'node/core/state/{consistency-check,damage,snapshot-crashes,snapshots}.test.ts',
      'node/shop/backup/bucket-writer.test.ts',
      'node/shop/carts/{complete,corruption,peers,slow-disk,stream}.test.ts',
      'node/shop/catalog/{large-products,pull}.test.ts',
      'node/shop/monitoring/{events,health-monitor}.test.ts',
      'node/shop/certificates/{certificates,port-gate}.test.ts',
      'node/process/{acme,recover}.test.ts',
      'node/shop/orders/late-refusals.test.ts',
      '{chaos/checkers/checkers,cli/commands,formats/older,scripts/{sample-catalog,with-node}}.test.ts',
    ],
    isQuick: false,
    isIsolated: false,
    ...inProcess,
  },
  // The simulator starts one process per core.
  {
    name: 'simulator',
    globs: ['sim/sim.test.ts'],
    isQuick: true,
    isIsolated: true,
    group: 1,
    workers: 1,
    timeoutMs: 2_400_000,
  },
  {
    name: 'smoke',
    globs: ['processes/launcher/tour.test.ts', 'browser/smoke.test.ts'],
    isQuick: true,
    ...withDeadlines,
  },
  // These files mostly wait on timers, with deadlines of a second or less.
  {
    name: 'deadlines',
    globs: [
      'node/core/network/{costs,libp2p}.test.ts',
      '{node/shop/catalog,http}/text-costs.test.ts',
      'http/core/{server/{public-ports,shared-port,slow-clients},routes/event-streams}.test.ts',
    ],
    isQuick: false,
    ...withDeadlines,
    isIsolated: true,
    group: 3,
  },
  // Each of these files needs both cores, or adds IP addresses, which makes Chromium abort requests (ERR_NETWORK_CHANGED).
  {
    name: 'load',
    globs: [
      'chaos/{chaos,healing,harness/leftovers}.test.ts',
      'processes/{snapshot,flash-sale,balancers/balanced-shoppers}.test.ts',
    ],
    isQuick: false,
    ...withDeadlines,
    group: 4,
    workers: 1,
  },
  // These files often wait, and run no elections that CPU contention could disturb.
  {
    name: 'end-to-end',
    globs: [
      'browser/!(console|purchase).test.ts',
      'processes/{signals,disk-failure,launcher/{compiled,launcher,orphans}}.test.ts',
    ],
    isQuick: false,
    ...withDeadlines,
    group: 5,
    workers: 3,
  },
  {
    name: 'clusters',
    globs: [
      '{processes,browser}/**',
      'node/core/network/{dual-stack,probe,pending-connections,stalled-connections,transport}.test.ts',
    ],
    isQuick: false,
    ...withDeadlines,
  },
  // The shop's features, apart from the files that ARCHITECTURE.md names.
  { name: 'features', globs: ['{http,node/shop}/**'], isQuick: false, isIsolated: false, ...inProcess },
  { name: 'modules', globs: ['**'], isQuick: true, isIsolated: false, ...inProcess },
]

const root = join(import.meta.dirname, '../..')
const architecture = read('ARCHITECTURE.md')

/**
 * Returns the projects that have files in a tier, each with those files, as paths from the repository's root.
 *
 * @throws If a glob matches no file, as after a rename. The file would otherwise change its project unnoticed.
 */
export function selectProjects(tier: Tier): (Project & { readonly files: string[] })[] {
  const files = globSync('test/**/*.test.ts', { cwd: root }).toSorted()
  const stale = projects
    .flatMap(({ globs }) => globs)
    .find((glob) => !files.some((file) => matches(file, glob)))
  if (stale !== undefined) throw new Error(`no test file matches ${stale}`)
  const byProject = Map.groupBy(files, findProject)
  return projects
    .map((project) => ({
      ...project,
      files: (byProject.get(project) ?? []).filter((file) => isInTier(tier, project, file)),
    }))
    .filter((project) => project.files.length > 0)
}

function isInTier(tier: Tier, project: Project, file: string): boolean {
  switch (tier) {
    case 'all':
      return true
    case 'quick':
      return project.isQuick
    case 'rest':
      return !project.isQuick || isRandomized(file) || hasScaleTests(file)
    case 'soak':
      return isRandomized(file)
  }
}

/** Returns whether a tier runs a test of one of its files. `file` is a path from the repository's root. */
export function isTestInTier(tier: Tier, file: string, tags: readonly string[]): boolean {
  if (tags.includes('scale')) return tier !== 'quick'
  // The quick tier has run the other tests of such a file, but only a part of their random cases.
  return tier !== 'rest' || !hasScaleTests(file) || isRandomized(file) || !findProject(file)?.isQuick
}

/** Returns whether a file has tests with the tag `scale`, which the quick tier leaves out. */
function hasScaleTests(file: string): boolean {
  return /\btags: 'scale'/.test(read(file))
}

function isRandomized(file: string): boolean {
  return /from '(fast-check|.*\/harness\/settings\.ts)'/.test(read(file))
}

function findProject(file: string): Project | undefined {
  return projects.find(
    ({ name, globs }) =>
      globs.some((glob) => matches(file, glob)) && !(name === 'features' && architecture.includes(file)),
  )
}

function matches(file: string, glob: string): boolean {
  return matchesGlob(file, `test/${glob}`)
}

function read(file: string): string {
  return readFileSync(join(root, file), 'utf8')
}
