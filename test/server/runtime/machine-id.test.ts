import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readMachineId } from '#server/runtime/machine-id.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

test('the machine id is the UUID in the first file that can be read, in lower case', () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'copy'), 'EC2A1B2C-0000-4000-8000-00000000ABCD\n')
  const files = ['missing', 'copy'].map((name) => join(directory, name))
  expect(readMachineId(files)).toBe('ec2a1b2c-0000-4000-8000-00000000abcd')
})

test('a machine without a readable UUID has no id', () => {
  expect(readMachineId([join(temporaryDirectory(), 'missing')])).toBeNull()
})
