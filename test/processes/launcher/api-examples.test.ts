// @module-tag gate

import { expect, test } from 'vitest'
import { withCluster } from '../../fixtures/real-cluster.ts'
import { needs, program } from '../../harness/requirements.ts'
import { extractExamples, paste, problemsIn } from './examples.ts'

test('the examples of the API work as written', needs(program('curl')), async () => {
  await withCluster({ nodes: 3, sample: true }, async (cluster) => {
    const outputs = paste(cluster, extractExamples('docs/http.md'))
    // One example demonstrates an error.
    expect(problemsIn(outputs)).toEqual(['invalid-request'])
    expect(outputs).toContain('"number":"S-000001"')
    expect(outputs).toContain('{"created":0,"updated":0,"unchanged":300,"rejected":[],"catalogVersion":')
  })
})
