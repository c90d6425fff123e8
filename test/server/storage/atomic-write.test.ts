/** An image or a backup is reported as written only once its content and its name are durable. */

import { existsSync, fstatSync } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { writeAtomically } from '#server/storage/atomic-write.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

test('an atomic write fsyncs the file before renaming it, and fsyncs the directory before it resolves', async () => {
  const directory = temporaryDirectory()
  const path = join(directory, 'file')
  await using handle = await open(directory)
  const steps: string[] = []
  const prototype = Object.getPrototypeOf(handle) as FileHandle
  const sync = vi.spyOn(prototype, 'sync').mockImplementation(async function (this: FileHandle) {
    // A writer that does not wait closes the descriptor meanwhile.
    await nextTurn()
    const stats = fstatSync(this.fd)
    steps.push(`${stats.isFile() ? `${stats.size} bytes` : 'directory'}, renamed: ${existsSync(path)}`)
  })
  onTestFinished(() => sync.mockRestore())
  await writeAtomically(path, `${path}.part`, (file) => file.writeFile('abc'))
  expect(steps).toEqual(['3 bytes, renamed: false', 'directory, renamed: true'])
})
