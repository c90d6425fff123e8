import { defineConfig } from 'vitest/config'
import { selectProjects } from './test/harness/projects.ts'
import { Reporter } from './test/harness/reporter.ts'
import { tier } from './test/harness/settings.ts'

const productFolders = ['command', 'crdt', 'http', 'node']
/**
 * Node.js loads these itself, as in production, which takes a quarter less CPU time than Vite's module runner. Mocks
 * and coverage need the module runner.
 */
const external = process.argv.includes('--coverage')
  ? []
  : productFolders.map(
      (folder) => new RegExp(`^${RegExp.escape(`${import.meta.dirname}/${folder}/`)}.*\\.ts$`),
    )

/** See test/README.md for the tiers, and test/harness/projects.ts for what runs beside what. */
export default defineConfig({
  test: {
    pool: 'forks',
    // A shared server would apply the `external` of one project to the others.
    sharedViteServer: false,
    reporters: [new Reporter()],
    silent: 'passed-only',
    coverage: {
      include: productFolders.map((folder) => `${folder}/**/*.ts`),
      reporter: ['text-summary', 'html'],
    },
    projects: selectProjects(tier).map(({ name, files, group, workers, isIsolated, timeoutMs }) => ({
      test: {
        name,
        include: files,
        setupFiles: ['test/harness/setup.ts'],
        isolate: isIsolated,
        server: { deps: { external: isIsolated ? [] : external } },
        maxWorkers: workers,
        sequence: { groupOrder: group },
        testTimeout: timeoutMs,
        hookTimeout: timeoutMs,
      },
    })),
  },
})
