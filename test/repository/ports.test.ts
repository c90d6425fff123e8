/**
 * Tests that the contract suites mention every method of each port. A port is an interface, such as the
 * peer transport, that has both a real implementation and one for tests.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

/** The ports that have two implementations, and the files that declare them. */
const ports = {
  Transport: 'node/core/network/port.ts',
  TransportHandlers: 'node/core/network/port.ts',
  LogReader: 'node/core/raft/types.ts',
  SnapshotSink: 'node/core/state/snapshots/sink.ts',
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** The contract suites and their fixtures. */
const suites = repositoryFiles()
  .filter((path) =>
    /^test\/(node\/core\/(log\/store|network\/transport|state\/)|fixtures\/stores)/.test(path),
  )
  .map(read)
  .join('\n')

function listMembers(name: string, source: string): string[] {
  const body =
    new RegExp(`export (?:interface|type) ${name}\\b[^{]*\\{(.*?)\\n\\}`, 's').exec(source)?.[1] ?? ''
  return [...body.matchAll(/^ {2}(\w+)[<(]/gm)].flatMap(([, member]) => member ?? [])
}

test.each(Object.entries(ports))('the contract tests use every member of the interface %s', (name, file) => {
  const members = listMembers(name, read(file))
  expect(members.length).toBeGreaterThan(0)
  expect(members.filter((member) => !new RegExp(`\\.${member}\\b|\\b${member}\\(`).test(suites))).toEqual([])
})
