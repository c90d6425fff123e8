// @module-tag quick
// @module-tag sources

import { expect, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { extractExamples, paste, problemsIn } from './examples.ts'

test(
  'the commands in docs/internals/tour.md place exactly one order across a failover, keep a cart without its home server, and show the catalog broadcast',
  needs(program('curl')),
  async () => {
    await withCluster({ nodes: 3, sample: true }, async (cluster) => {
      const tour = extractExamples('docs/internals/tour.md')
      expect(tour).toContain('launch-cluster.sh kill')
      const seen = paste(cluster, tour)
      expect(problemsIn(seen)).toEqual([])
      const orders = [...seen.matchAll(/"id":"(o\w+)","number":"S-000001","[^\n]*"status":"placed"/g)]
      expect(orders.length).toBe(2)
      expect(new Set(orders.map(([, id]) => id)).size).toBe(1)
      expect(seen).toMatch(/"quantity":3[^\n]*\nThe home server was (n\d), and is (?!\1)n\d\.$/m)
      expect(seen).toMatch(/^"vendor":"Atelier \d+"$/m)
      expect(seen).toMatch(/^souk_catalog_broadcasts_applied_total [1-9]/m)
      const manual = await fetch(`${cluster.url('n1')}/cluster/manual/operating/troubles/dead-node.md`)
      expect(manual.status, 'the status of a page of the manual').toBe(200)
    })
  },
)
