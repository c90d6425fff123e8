import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hashSources } from '#server/storage/source-hash.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const files = {
  'package.json': '{ "imports": { "#own/*": "./*" } }',
  'entry.ts': `import 'library'
import './effect.ts'
import {
  first,
  type Second,
} from './direct.ts'
import type { Shape } from './types.ts'
export * from '#own/aliased.ts'
export const load = () => import('./lazy.ts')`,
  'direct.ts': "import { third } from './indirect.ts'",
  'indirect.ts': "import { load } from './entry.ts'",
  'effect.ts': '',
  'aliased.ts': '',
  'lazy.ts': '',
  'types.ts': '',
  'unrelated.ts': '',
}

test('the source hash changes exactly for the files that the entry point imports at runtime', () => {
  const directory = temporaryDirectory()
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  const ignored = Object.keys(files).filter((name) => {
    const before = hashSources(join(directory, 'entry.ts'))
    appendFileSync(join(directory, name), '\n')
    return hashSources(join(directory, 'entry.ts')) === before
  })
  expect(ignored).toEqual(['types.ts', 'unrelated.ts'])
})
