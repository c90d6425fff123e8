import { defineConfig } from 'vitest/config'
import { withBundle } from './test/harness/bundle-setup.ts'
import { selectProjects, tags } from './test/harness/projects.ts'
import { Reporter } from './test/harness/reporter.ts'
import { tier } from './test/harness/settings.ts'

/**
 * Node.js itself loads every file but the tests, as in production. That takes a quarter less CPU time than
 * Vite's module runner, which mocks and coverage need.
 */
const external = process.argv.includes('--coverage') ? [] : [/(?<!\.test|harness\/setup)\.ts$/]

/** See test/README.md for the tiers and projects. */
export default defineConfig({
  test: {
    pool: 'forks',
    // A shared server would apply the `external` of one project to the others.
    sharedViteServer: false,
    reporters: [new Reporter()],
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
