/** Gives both sides of a scenario the same large shop. */

import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Cluster } from '#bench/cluster.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import type * as Build from './build.ts'
import { findOrBuildShop, migrateShop, type BuiltShop } from './build.ts'
import type * as Install from './install.ts'
import { installShop } from './install.ts'
import { loadRelease } from './release.ts'
import type { Size } from './rows.ts'

function load({ launcher }: Cluster, name: string): Promise<unknown> {
  return import(pathToFileURL(join(launcher.release, 'bench/large', name)).href)
}

function toCache(base: Cluster, size: Size): string {
  const name = `${basename(base.launcher.release)}-${Object.values(size).join('-')}`
  return join(import.meta.dirname, '../../.bench/shops', name)
}

/** Returns the base's own large shop. At the fixed base, its orders have no tax, stock or audit entries. */
export async function findBaseShop(base: Cluster, size: Size): Promise<BuiltShop> {
  return ((await load(base, 'build.ts')) as typeof Build).findOrBuildShop(toCache(base, size), size)
}

/** Returns the large shop with real orders, which the commands of the base have placed, paid and shipped. */
export async function findRealShop(base: Cluster, size: Size): Promise<BuiltShop> {
  return findOrBuildShop(`${toCache(base, size)}-real`, size, await loadRelease(base.launcher.release))
}

/**
 * Creates the first node of `cluster`, replaces its data by the large shop, and leaves it stopped. The tree
 * of `base` must have written the shop, because only the newer tree can open the other's files.
 */
export async function fill(cluster: Cluster, base: Cluster, built: BuiltShop): Promise<void> {
  const own = (await load(cluster, 'install.ts')) as typeof Install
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
