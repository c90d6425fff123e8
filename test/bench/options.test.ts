/** Tests the command line of `npm run bench`. */

import { expect, test } from 'vitest'
import { parseOptions } from '#bench/options.ts'
import { scenarios } from '#bench/scenarios.ts'
import { findBase, findHead } from '#bench/trees.ts'
import { UsageError } from '#server/flags/command-line.ts'

const parse = (line: string) => parseOptions(line.split(' ').filter((word) => word !== ''))

test('without arguments, the benchmark measures only this tree’s bundle in every scenario, and writes the report', () => {
  expect(parse('')).toEqual({
    against: null,
    usesCheckout: false,
    names: [...scenarios.keys()],
    isQuick: false,
    writesReport: true,
  })
})

test('--against selects a base commit, and --checkout measures the sources instead of the bundle', () => {
  expect(parse('--against HEAD --checkout')).toMatchObject({ against: 'HEAD', usesCheckout: true })
})

test('runs each named scenario once, in the usual order', () => {
  expect(parse('start --against HEAD visit start')?.names).toEqual(['visit', 'start'])
})

test.each(['--quick', '--print-only', '--checkout', '--against HEAD'])(
  '%s leaves the report unchanged',
  (flag) => {
    expect(parse(flag)?.writesReport).toBe(false)
  },
)

test('the `large` benchmark needs no base commit, and writes the report only after a complete, unprofiled run', () => {
  expect(parse('large')).toMatchObject({ names: [], writesReport: true, large: { orders: 1_000_000 } })
  for (const flag of ['--quick', '--print-only', '--profile', '--phases join,removal'])
    expect(parse(`large ${flag}`)?.writesReport).toBe(false)
})

test('the `endurance` benchmark runs only if it is named', () => {
  expect(parse('endurance')).toMatchObject({ names: ['endurance'], writesReport: true })
  expect(parse('')?.names).not.toContain('endurance')
})

test('--help needs no other argument', () => {
  expect(parse('--help')).toBeNull()
})

test.each([
  ['--against=', /--against needs a commit/],
  ['--against', /--against.* missing/],
  ['--against HEAD carts', /unknown scenario carts; there are real-orders, one-node, rush, visit/],
  ['large visit', /large runs alone/],
  ['endurance visit', /endurance runs alone/],
  ['large --phases removal', /removal needs join/],
  ['large --orders many', /--orders must be a whole number/],
  ['--against HEAD --profile', /--profile is only valid with large/],
  ['--against HEAD --rounds 3', /Unknown option '--rounds'/],
])('rejects "%s"', (line, message) => {
  expect(() => parse(line)).toThrow(UsageError)
  expect(() => parse(line)).toThrow(message)
})

test('--against accepts a directory that holds Souk, and labels it with its version', () => {
  const { root } = findHead()
  expect(findBase(root)).toEqual({ root, name: expect.stringMatching(/^\d+\.\d+\.\d+/) })
})

test.each(['no-such-commit', '--all', import.meta.dirname])('rejects --against %s', (against) => {
  expect(() => findBase(against)).toThrow(
    new UsageError(`${against} is neither a commit nor a directory that holds Souk`),
  )
})
