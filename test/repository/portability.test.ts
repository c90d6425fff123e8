/** The repository must work on any machine, and with any package registry. */

import { homedir } from 'node:os'
import { expect, test } from 'vitest'
import { readSource, repositoryFiles, root } from './sources.ts'

/** Short roots such as /app also occur in URLs, so only deeper paths are searched for. */
const machinePaths = [root, homedir()].filter((path) => path.split('/').length > 2)
const foreign = /\bregistry\.[a-z0-9-]+\.[a-z]+|(?<![\w./:-])\/(work|root|Users|home)\/[\w.-]+\/[\w.-]+/i

function findForeignNames(path: string): string[] {
  const lines = readSource(path).split('\n')
  return lines.flatMap((line, index) => {
    const found = machinePaths.find((machinePath) => line.includes(machinePath)) ?? foreign.exec(line)?.[0]
    return found === undefined ? [] : [`${path}:${index + 1} has ${found}`]
  })
}

test('no file contains the URL of a package registry or a machine-specific path', () => {
  const texts = repositoryFiles().filter((path) => !/\.(png|jpe?g|gif|ico|woff2?|gz|db|backup)$/.test(path))
  expect(texts.flatMap(findForeignNames)).toEqual([])
})

test('the lock file has no download URLs', () => {
  const lock = JSON.parse(readSource('package-lock.json')) as {
    packages: { [path: string]: { resolved?: string } }
  }
  expect(Object.entries(lock.packages).filter(([, { resolved }]) => resolved !== undefined)).toEqual([])
})
