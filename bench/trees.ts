/** Finds or installs the source trees to compare. */

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { UsageError } from '#server/flags/command-line.ts'

/** A directory with an installed Souk. `name` is its commit, or else its version. */
export type Tree = { readonly root: string; readonly name: string }

/** How many digits of a commit's hash name it. */
const nameLength = 8

const root = dirname(import.meta.dirname)
const archiveBytesMax = 256 * 1024 * 1024

function findCommit(revision: string): string | null {
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`]
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : null
}

function readVersion(directory: string): string {
  return (JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as { version: string }).version
}

/** Installs a commit in `.bench/`, unless an earlier run did. */
function install(commit: string): string {
  const directory = join(root, '.bench', commit)
  if (existsSync(directory)) return directory
  console.error(`installing ${commit} in .bench/`)
  // The directory gets its name last, so that an interrupted installation is never used. Each process
  // has its own partial directory, because two test files can install the same release at once.
  const partial = `${directory}.partial-${process.pid}`
  rmSync(partial, { recursive: true, force: true })
  mkdirSync(partial, { recursive: true })
  const archive = execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: archiveBytesMax })
  execFileSync('tar', ['x'], { cwd: partial, input: archive })
  execFileSync('npm', ['ci', '--prefer-offline', '--loglevel=error'], { cwd: partial })
  // Older commits install a Node.js of their own, and prefer it to the one that runs the other side.
  for (const path of globSync(join(partial, 'node_modules/node-*64'))) rmSync(path, { recursive: true })
  try {
    renameSync(partial, directory)
  } catch (error) {
    if (!existsSync(directory)) throw error
    // Another process has finished first.
    rmSync(partial, { recursive: true })
  }
  return directory
}

/** Returns the tree that this file is in, with its uncommitted changes. */
export function findHead(): Tree {
  return { root, name: findCommit('HEAD')?.slice(0, nameLength) ?? readVersion(root) }
}

/**
 * Returns the tree that `--against` names.
 * @throws UsageError if it is neither a commit nor a Souk directory.
 */
export function findBase(against: string): Tree {
  // npm runs scripts in the root, and passes the user's directory in INIT_CWD.
  const directory = resolve(process.env['INIT_CWD'] ?? '.', against)
  if (existsSync(join(directory, 'scripts/launch-cluster.sh')))
    return { root: directory, name: readVersion(directory) }
  const commit = findCommit(against)
  if (commit === null) throw new UsageError(`${against} is neither a commit nor a directory that holds Souk`)
  return { root: install(commit), name: commit.slice(0, nameLength) }
}
