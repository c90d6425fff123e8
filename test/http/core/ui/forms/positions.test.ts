import { expect, test } from 'vitest'
import { readTypedPosition } from '#http/core/ui/forms/numbers.ts'

test.each([
  [' 2 ', 2],
  ['２', 2],
  ['0', null],
  ['+2', null],
  ['-2', null],
  ['1.5', null],
  ['0x2', null],
  ['1e1', null],
  ['2 pcs', null],
  ['100', null],
])('the position "%s" in a list of 99 is %s', (text, position) => {
  expect(readTypedPosition(text, 99)).toBe(position)
})
