/** Tests that the features form layers, and that each feature imports only what it declares. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Feature } from '#http/core/feature.ts'
import { features } from '#server/features.ts'
import { analyzeFile, listProductFiles, readSource, root } from './sources.ts'

/** Returns the name of the feature that a file belongs to. */
const findName = (path: string): string | undefined =>
  /^(?:http\/shop|http\/ops|features)\/([\w-]+)\//.exec(path)?.[1]
const files = listProductFiles().filter((path) => findName(path) !== undefined && !path.includes('/node/'))

const names = new Map<Feature, string>()
for (const path of files.filter((file) => file.endsWith('/feature.ts'))) {
  const exported = (await import(join(root, path))) as Record<string, Feature>
  for (const feature of Object.values(exported)) names.set(feature, findName(path)!)
}

const declared = new Map(
  [...names].map(([{ needs = [] }, name]) => [name, needs.map((one) => names.get(one)!).toSorted()]),
)

/** Returns the other features whose files or modules a feature's pages import. Importing a feature for `needs` does not count. */
function listImported(name: string): string[] {
  const targets = files
    .filter((path) => findName(path) === name)
    .flatMap((path) => analyzeFile(path).imports.map(({ target }) => target))
    .filter((target) => !target.endsWith('/feature.ts'))
  return [...new Set(targets.flatMap((target) => findName(target) ?? []))]
    .filter((other) => other !== name)
    .toSorted()
}

test('the server’s list of features has the feature of every feature folder', () => {
  expect(new Set(features.map((feature) => names.get(feature)))).toEqual(new Set(files.map(findName)))
})

// Each `feature.ts` imports the features that it needs. So two features that import each other's files would
// form an import cycle, which the linter rejects.
test.each([...declared])(
  'the feature %s declares in `needs` exactly the features that it imports',
  (name, needs) => {
    expect(needs).toEqual(listImported(name))
  },
)

test('the diagram in docs/internals/modules.md draws each feature above the features that it needs', () => {
  const page = readSource('docs/internals/modules.md')
  const layers = [...page.matchAll(/^ +layer\d+\["(.+)"\]$/gm)].map(([, text]) => text!.split(' · '))
  const findDepth = (name: string): number => layers.findIndex((layer) => layer.includes(name))
  expect(layers.flat()).toContain('orders')
  const misplaced = layers
    .flat()
    .filter((name) => declared.get(name)?.some((needed) => findDepth(needed) <= findDepth(name)))
  expect(misplaced).toEqual([])
})
