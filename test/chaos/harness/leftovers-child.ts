/**
 * Acts as a run with one namespace and one small disk, prints the disk's path, and throws when its input
 * ends.
 */

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { command } from './abilities.ts'
import { removeOnExit, runPrefix } from './leftovers.ts'
import { Namespaces } from './network.ts'

removeOnExit()
await (await Namespaces.open()).place(1)
const directory = mkdtempSync(join(tmpdir(), runPrefix))
await command('mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', directory)
console.log(directory)
process.stdin.resume().on('end', () => {
  throw new Error('a crash')
})
