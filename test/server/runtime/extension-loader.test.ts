// @module-tag isolated

/** The import of extensions. `test/processes/extensions.test.ts` has what needs a process of its own. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

// Vite would import the extensions itself.
const { loadExtensions } = createRequire(import.meta.url)(
  '../../../server/runtime/extension-loader.ts',
) as typeof import('#server/runtime/extension-loader.ts')

const project = {
  'main.ts': `import { a } from './lib/a.ts'; import b from 'b'; export default (a as number) + b`,
  'lib/a.ts': 'export const a: number = 1',
  'node_modules/b/index.js': `module.exports = require('./c.js')`,
  'node_modules/b/c.js': 'module.exports = 2',
}

async function load(changes: Record<string, string> = {}, timeoutMs?: number) {
  const directory = temporaryDirectory()
  for (const [name, text] of Object.entries({ ...project, ...changes })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  const [module] = await loadExtensions([join(directory, 'main.ts')], (imported) => imported(), timeoutMs)
  return module as { exported: unknown; hash: string }
}

test('an extension’s hash changes with the files and packages that it imports, but not with its path or with other files', async () => {
  const { exported, hash } = await load()
  expect(exported).toBe(3)
  expect((await load({ 'unused.ts': '' })).hash).toBe(hash)
  expect((await load({ 'lib/a.ts': 'export const a = 5' })).hash).not.toBe(hash)
  expect((await load({ 'node_modules/b/c.js': 'module.exports = 5' })).hash).not.toBe(hash)
})

test('the error for an extension that fails to load names its file, the reason and the line', async () => {
  await expect(load({ 'lib/a.ts': `export const a = 1\nthrow new Error('no key')` })).rejects.toThrow(
    /^--extension \S+main\.ts: no key\n.*lib\/a\.ts:2/,
  )
  await expect(load({ 'main.ts': `import { Souk } from 'souk/extension'` })).rejects.toThrow('import type')
  await expect(load({ 'main.ts': 'await new Promise(() => {})' }, 50)).rejects.toThrow(
    /main\.ts: it has not finished loading after 0.05 s/,
  )
})
