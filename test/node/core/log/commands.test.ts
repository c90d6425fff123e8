/** What an application derives from the commands of its modules. */

import { expect, expectTypeOf, test } from 'vitest'
import { z } from 'zod'
import { defineApplication } from '../../../../node/core/application.ts'
import { command, defineModule, succeeded, type Module } from '../../../../node/core/module.ts'

const read = command('tally.read', {
  level: 1_000,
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
    digest: null,
    create: () => ({}),
  })
}

test('the feature level is the highest level of any command', () => {
  expect(defineApplication({ modules: [defineTally('one')] }).commands.featureLevel).toBe(1_000)
})

test('two commands of one kind are rejected', () => {
  const modules = [defineTally('one'), defineTally('other')]
  expect(() => defineApplication({ modules })).toThrow('the command tally.read is defined once')
})

test('a module whose command needs rows that it lacks does not type-check', () => {
  const withoutRows = defineModule({
    name: 'other',
    commands: [read],
    tables: {},
    meta: {},
    digest: null,
    create: () => ({}),
  })
  expectTypeOf(defineTally('one')).toExtend<Module>()
  expectTypeOf(withoutRows).not.toExtend<Module>()
})
