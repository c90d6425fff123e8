/** Helpers for clusters of stub nodes, which start fast and isolate the launcher. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterInfo, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { root } from '#test/repository/sources.ts'

/** The entry point of the stub node. */
export const entry = join(root, 'test/processes/launcher/fake-node.ts')

/** Returns the state of each node. */
export const states = ({ nodes }: ClusterInfo): string[] => nodes.map(({ state }) => state)

/** Returns the file in which a stub node records how it was first started. */
export const database = (cluster: TestCluster, name: string): string =>
  readFileSync(join(cluster.directory, name, 'log.db'), 'utf8')
