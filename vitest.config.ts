import { defineConfig } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { withBundle } from './test/harness/bundle-setup.ts'
import { Progress } from './test/harness/progress.ts'
import { selectFiles, tags } from './test/harness/projects.ts'
import { Reporter } from './test/harness/reporter.ts'
import { SlowFirstSequencer } from './test/harness/sequencer.ts'
import { isResumable, shard, tier } from './test/harness/settings.ts'
import { toSelection } from './test/harness/tiers.ts'

/**
 * Node.js itself loads every file but the tests, as in production. That takes a quarter less CPU time than
 * Vite's module runner, which mocks and coverage need.
 */
const external = process.argv.includes('--coverage') ? [] : [/(?<!\.test|harness\/setup)\.ts$/]

/** The timeout of each test and hook. It only ends a test that hangs, so it is far above what tests need. */
const timeoutMs = 1_200_000
/** The timeout of `expect.poll`. It must suffice for a process that gets a tenth of a core. */
const pollTimeoutMs = 120_000

const selection = toSelection(tier, shard)
const filesByProject = Map.groupBy(selectFiles(selection), ({ project }) => project)
const progress = isResumable
  ? new Progress(import.meta.dirname, parseCLI(['vitest', ...process.argv.slice(2)]).filter)
  : null

/** See test/README.md for the tiers and projects. */
export default defineConfig({
  test: {
    pool: 'forks',
    // A shared server would apply the `external` of one project to the others.
    sharedViteServer: false,
    reporters: [new Reporter(selection), ...(progress === null ? [] : [progress])],
    sequence: { sequencer: SlowFirstSequencer },
    silent: 'passed-only',
    coverage: {
      include: ['{util,crdt,node,http,features,server,cli}/**/*.ts'],
      reporter: ['text-summary', 'html'],
    },
    projects: [...filesByProject].map(
      ([{ name, group, workers, isIsolated, canMock, usesBundle }, files]) => ({
        test: {
          name,
          include: files.map(({ path }) => path),
          exclude: [...(progress?.skipped ?? [])],
          setupFiles: ['test/harness/setup.ts'],
          ...(usesBundle ? withBundle : {}),
          tags,
          isolate: isIsolated,
          server: { deps: { external: canMock ? [] : external } },
          maxWorkers: workers,
          sequence: { groupOrder: group },
          testTimeout: timeoutMs,
          hookTimeout: timeoutMs,
          expect: { poll: { timeout: pollTimeoutMs } },
        },
      }),
    ),
  },
})
