// @module-tag sources

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'

/** A node loads more than a thousand modules. The launcher caches far fewer of its own. */
const modulesMin = 1_000

test('a node writes its compile cache while it runs, so that the next node can use the cache without waiting for the first to exit', async () => {
  const cache = mkdtempSync(join(tmpdir(), 'souk-compiled-'))
  onTestFinished(() => rmSync(cache, { recursive: true }))
  await withCluster({ nodes: 1, env: { NODE_COMPILE_CACHE: cache } }, async () => {
    expect(readdirSync(cache, { recursive: true }).length).toBeGreaterThan(modulesMin)
  })
})
