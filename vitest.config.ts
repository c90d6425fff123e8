import { defineConfig } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { withBundle } from './test/harness/bundle-setup.ts'
import { Progress } from './test/harness/progress.ts'
import { selectProjects, tags } from './test/harness/projects.ts'
import { Reporter } from './test/harness/reporter.ts'
import { isResumable, tier } from './test/harness/settings.ts'

/**
 * Node.js itself loads every file but the tests, as in production. That takes a quarter less CPU time than
 * Vite's module runner, which mocks and coverage need.
 */
const external = process.argv.includes('--coverage') ? [] : [/(?<!\.test|harness\/setup)\.ts$/]

const progress = isResumable
  ? new Progress(import.meta.dirname, parseCLI(['vitest', ...process.argv.slice(2)]).filter)
  : null

/** See test/README.md for the tiers and projects. */
export default defineConfig({
  test: {
    pool: 'forks',
    // A shared server would apply the `external` of one project to the others.
    sharedViteServer: false,
    reporters: [new Reporter(), ...(progress === null ? [] : [progress])],
    silent: 'passed-only',
    coverage: {
      include: ['{cli,crdt,http,node}/**/*.ts'],
      reporter: ['text-summary', 'html'],
    },
    projects: selectProjects(tier).map(
      ({ name, files, group, workers, isIsolated, canMock, usesBundle, timeoutMs }) => ({
        test: {
          name,
          include: files,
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
          // The default of one second is too short for a busy machine.
          expect: { poll: { timeout: 20_000 } },
        },
      }),
    ),
  },
})
