/** Tests that the features of `http/` form layers, and that each imports only what it declares. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Feature } from '#http/core/feature.ts'
import { features } from '#server/features.ts'
import { findCycles } from './modules.ts'
import { analyzeFile, repositoryFiles, root } from './sources.ts'

const findName = (path: string): string | undefined => /^http\/(?:shop|ops)\/([\w-]+)\//.exec(path)?.[1]
const files = repositoryFiles().filter((path) => path.endsWith('.ts') && findName(path) !== undefined)

const names = new Map<Feature, string>()
for (const path of files.filter((file) => file.endsWith('/feature.ts'))) {
  const exported = (await import(join(root, path))) as Record<string, Feature>
  for (const feature of Object.values(exported)) names.set(feature, findName(path)!)
}

const declared = new Map(
  [...names].map(([{ needs = [] }, name]) => [name, needs.map((one) => names.get(one)!).toSorted()]),
)

/** Returns the other features whose files a feature imports. Importing one for `needs` does not count. */
function listImported(name: string): string[] {
  const targets = files
    .filter((path) => findName(path) === name)
    .flatMap((path) => analyzeFile(path).imports.map(({ target }) => target))
    .filter((target) => !target.endsWith('/feature.ts'))
  return [...new Set(targets.flatMap((target) => findName(target) ?? []))]
    .filter((other) => other !== name)
    .toSorted()
}

test('every folder is a feature of the list', () => {
  expect(new Set(features.map((feature) => names.get(feature)))).toEqual(new Set(files.map(findName)))
})

test.each([...declared])('%s needs exactly the features that it imports', (name, needs) => {
  expect(needs).toEqual(listImported(name))
})

test('no features form a cycle', () => {
  expect(listImported('checkout')).toContain('orders')
  expect(findCycles(new Map([...declared.keys()].map((name) => [name, listImported(name)])))).toEqual([])
})

test('in the picture of the layers, each feature is above those that it needs', () => {
  const page = readFileSync(join(root, 'docs/internals/modules.md'), 'utf8')
  const layers = [...page.matchAll(/^ +layer\d+\["(.+)"\]$/gm)].map(([, text]) => text!.split(' · '))
  const findDepth = (name: string): number => layers.findIndex((layer) => layer.includes(name))
  expect(layers.flat()).toContain('orders')
  const misplaced = layers
    .flat()
    .filter((name) => declared.get(name)?.some((needed) => findDepth(needed) <= findDepth(name)))
  expect(misplaced).toEqual([])
})
