/** The global setup of the projects whose nodes start from the bundle. */

import { randomUUID } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { buildBundle } from '#test/fixtures/bundle.ts'

/** Each run builds its own bundle, so it is never stale, and runs can overlap. */
const bundle = join(tmpdir(), `souk-bundle-${randomUUID()}`)

/** The Vitest options of such a project. */
export const withBundle = {
  globalSetup: 'test/harness/bundle-setup.ts',
  env: {
    SOUK_TEST_BUNDLE: bundle,
    SOUK_ENTRY: join(bundle, 'bundle/lib/main.js'),
    // The cache is keyed by path, so the checkout's would grow with every run.
    NODE_COMPILE_CACHE: join(bundle, 'compiled'),
  },
}

/** Builds the bundle of this run, unless another project did. It is deleted when the run ends. */
export default function setup({ config }: TestProject): void {
  const directory = config.env['SOUK_TEST_BUNDLE']
  if (directory === undefined) throw new Error('the project does not set SOUK_TEST_BUNDLE')
  if (existsSync(directory)) return
  // Vitest skips the teardown if a signal ends the run.
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  buildBundle(directory)
}
