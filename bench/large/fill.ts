/** Gives both sides of a scenario the same large shop. */

import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { until } from '../../test/fixtures/real-cluster.ts'
import type { Cluster } from '../cluster.ts'
import type * as Build from './build.ts'
import { migrateShop } from './build.ts'
import type * as Install from './install.ts'
import { installShop } from './install.ts'
import type { Size } from './rows.ts'

function load({ launcher }: Cluster, name: string): Promise<unknown> {
  return import(pathToFileURL(join(launcher.release, 'bench/large', name)).href)
}

/**
 * Creates the first node of `cluster`, replaces its data by the large shop, and leaves it stopped. The tree
 * of `base` builds the shop, because only the newer tree can open the other's files.
 */
export async function fill(cluster: Cluster, base: Cluster, size: Size): Promise<void> {
  const { findOrBuildShop } = (await load(base, 'build.ts')) as typeof Build
  const own = (await load(cluster, 'install.ts')) as typeof Install
  const name = `${basename(base.launcher.release)}-${Object.values(size).join('-')}`
  const built = findOrBuildShop(join(import.meta.dirname, '../../.bench/shops', name), size)
  const directory = join(cluster.launcher.directory, 'n1')
  await cluster.launch('up', '1', '--no-sample')
  await until('the new cluster has settled', () => own.isSettled(directory))
  await cluster.launcher.crash('n1')
  if (cluster.launcher.release === base.launcher.release) return own.installShop(built, [directory])
  using copy = mkdtempDisposableSync(join(tmpdir(), 'souk-'))
  cpSync(built.directory, copy.path, { recursive: true })
  migrateShop(copy.path)
  installShop({ ...built, directory: copy.path }, [directory])
}
