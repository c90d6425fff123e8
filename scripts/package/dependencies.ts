/** The third-party packages in a release: their licenses, and the copies of those with native code. */

import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, relative } from 'node:path'
import { nativePackages, root } from './bundle.ts'

type Manifest = {
  readonly name: string
  readonly version: string
  readonly description: string
  readonly license?: string
  readonly dependencies?: Record<string, string>
  readonly optionalDependencies?: Record<string, string>
}

/** Reads the `package.json` in `directory`. */
export function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest
}

/**
 * Returns the licenses and notices of the packages that `files` belong to.
 * @throws If a package states no license.
 */
export function formatLicenses(files: readonly string[]): string {
  const directories = new Set(
    files.flatMap((path) => /^\/.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []),
  )
  const sections = [...directories].map((directory) => {
    const { name, version, license } = readManifest(directory)
    const texts = readdirSync(directory)
      .filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
      .map((file) => readFileSync(join(directory, file), 'utf8').trim())
    if (license === undefined && texts.length === 0) throw new Error(`${name} states no license`)
    return [`${name} ${version} (${license ?? 'see below'})`, ...texts].join('\n\n')
  })
  return `${[...new Set(sections)].toSorted().join(`\n\n${'='.repeat(80)}\n`)}\n`
}

/**
 * Copies the native packages and their dependencies to `directory`, without C sources and other platforms'
 * binaries.
 */
export function copyNativePackages(directory: string): void {
  const unused = new RegExp(`^(deps|src|node_modules)$|^prebuilds/(?!${process.platform}-${process.arch}\\.)`)
  const packages = new Set(nativePackages.map((name) => join(root, 'node_modules', name)))
  for (const source of packages) {
    const filter = (path: string): boolean => !unused.test(relative(source, path))
    cpSync(source, join(directory, relative(root, source)), { recursive: true, filter })
    const { dependencies, optionalDependencies } = readManifest(source)
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const parents = createRequire(join(source, 'package.json')).resolve.paths(name) ?? []
      const found = parents.map((parent) => join(parent, name)).find((path) => existsSync(path))
      if (found?.startsWith(root) === true && !/musl|wasm/.test(name)) packages.add(found)
    }
  }
}
