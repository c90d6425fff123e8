// @module-tag gate

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { root } from '#test/repository/sources.ts'
import { extractExamples, paste, problemsIn } from './examples.ts'

const folder = 'docs/extending/api'
/** The other pages need the variables of the first, and one needs the order of the second. */
const pages = new Set(['basics.md', 'sell.md', ...readdirSync(join(root, folder)).toSorted()])

test('the examples in the API documentation work as written', needs(program('curl')), async () => {
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const outputs = paste(cluster, [...pages].map((page) => extractExamples(`${folder}/${page}`)).join(''))
    // One example demonstrates an error.
    expect(problemsIn(outputs)).toEqual(['invalid-request'])
    expect(outputs).toContain('"number":"S-000001"')
    expect(outputs).toContain('{"created":0,"updated":0,"unchanged":300,"rejected":[],"catalogVersion":')
  })
})
