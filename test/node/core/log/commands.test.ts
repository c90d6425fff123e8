/** What an application derives from the commands of its modules. */

import { expect, expectTypeOf, test } from 'vitest'
import { z } from 'zod'
import { defineApplication } from '#node/core/application.ts'
import { command, defineModule, succeeded, type Module } from '#node/core/module.ts'

const read = command('tally.read', {
  level: 2,
  body: z.object({}),
  apply: (rows: { tally: number }) => succeeded(rows.tally),
})

function defineTally(name: string) {
  return defineModule({
    name,
    rows: () => ({ tally: 0 }),
    commands: [read],
    tables: {},
    meta: {},
    create: () => ({}),
  })
}

test('an application can’t be defined with a command whose feature level is above the application’s', () => {
  const modules = [defineTally('one')]
  expect(defineApplication({ featureLevel: 3, modules }).commands.featureLevel).toBe(3)
  expect(() => defineApplication({ featureLevel: 1, modules })).toThrow('feature level of tally.read')
})

test('an application can’t define two commands of the same kind', () => {
  const modules = [defineTally('one'), defineTally('other')]
  expect(() => defineApplication({ featureLevel: 2, modules })).toThrow(
    'the command tally.read is defined once',
  )
})

test('a module whose command needs rows that it lacks does not type-check', () => {
  const withoutRows = defineModule({
    name: 'other',
    commands: [read],
    tables: {},
    meta: {},
    create: () => ({}),
  })
  expectTypeOf(defineTally('one')).toExtend<Module>()
  expectTypeOf(withoutRows).not.toExtend<Module>()
})
