/**
 * The releases, and what each has frozen. CHANGELOG.md names their commits, and the history has their files.
 */

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findBase } from '../../bench/trees.ts'
import type { Requirement } from '../harness/requirements.ts'
import { root } from '../repository/sources.ts'

/** A release, and the commit that it was made from. */
export type Release = { readonly version: string; readonly commit: string }

const headings = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').match(/^## \d.*$/gm) ?? []

/**
 * All releases since 1.0.0-rc.1, newest first. This tree restores their backup files, so the migrations and
 * settings in those are frozen.
 */
export const releases: readonly Release[] = headings.map((heading) => {
  const [, version, commit] = /^## (\S+) \([\d-]+, ([0-9a-f]{8})\)$/.exec(heading) ?? []
  assert(version !== undefined && commit !== undefined, `expected "## VERSION (DATE, COMMIT)": ${heading}`)
  return { version, commit }
})
assert(releases.length > 0, 'CHANGELOG.md names no release')

/** The releases whose data directories this tree opens too, newest first. */
export const frozenReleases = releases.filter(({ version }) => version !== '1.0.0-rc.1')

/** The release that must run in one cluster with this tree, or null: no candidate of 1.0.0 does. */
export const compatibleRelease: Release | null =
  releases.find(({ version }) => !version.startsWith('1.0.0-')) ?? null

/** Requires the commits of all releases, which a shallow clone lacks. */
export const history: Requirement = {
  name: 'the commits of the releases',
  isMet: releases.every(
    ({ commit }) => spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0,
  ),
  remedy: 'git fetch --unshallow',
}

/** Returns a file of a release. `path` is relative to the root. */
export function readReleased({ commit }: Release, path: string): string {
  return execFileSync('git', ['show', `${commit}:${path}`], { cwd: root, encoding: 'utf8' })
}

/** Installs a release with its own packages, unless an earlier run did, and returns its directory. */
export function installRelease({ commit }: Release): string {
  return findBase(commit).root
}
