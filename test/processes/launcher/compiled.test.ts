import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withCluster } from '../../worlds/real-cluster.ts'

/** A node has more than a thousand modules. The launcher leaves those of its own, which are far fewer. */
const modulesMin = 1_000

test('the compiled program is there for the next node while the first one still runs', async () => {
  const cache = mkdtempSync(join(tmpdir(), 'souk-compiled-'))
  onTestFinished(() => rmSync(cache, { recursive: true }))
  await withCluster({ nodes: 1, env: { NODE_COMPILE_CACHE: cache } }, async () => {
    expect(readdirSync(cache, { recursive: true }).length).toBeGreaterThan(modulesMin)
  })
})
