import { expect, test } from 'vitest'
import { defineApplication } from '../../../node/core/application.ts'
import type { AnyCommand, Command } from '../../../node/core/log/commands.ts'
import type { LogRows } from '../../../node/core/log/rows.ts'
import {
  createStateMachine,
  memberJoin,
  replace,
  type CommandBody,
  settingWrite,
} from '../../fixtures/stores.ts'
import { root } from '../../repository/sources.ts'
import { compareLogs, loadRules, type Rules } from './compare.ts'

const base = await loadRules(root)
const { featureLevel } = base.application.commands

/** Returns the next release, in which `catalog.write` dates a product later if `isChanged` says so. */
function changeRule(isChanged: (has: boolean) => boolean): Rules {
  const change = { level: featureLevel + 1 }
  const wrap = (command: AnyCommand): AnyCommand => ({
    ...command,
    apply: (rows, body, position) => {
      const isLater = command.kind === 'catalog.write' && isChanged((rows as LogRows).supports(change))
      return command.apply(rows, body, { ...position, atMs: position.atMs + Number(isLater) })
    },
  })
  const modules = base.application.modules.map((module) => ({
    ...module,
    needs: [],
    commands: module.commands?.map(wrap) ?? [],
  }))
  return { ...base, application: defineApplication({ featureLevel: change.level, modules }) }
}

function compare(tree: Rules, first: readonly CommandBody[] = []) {
  const connection = Reflect.get(createStateMachine().shop, 'connection') as InstanceType<Rules['Connection']>
  const bodies: CommandBody[] = [
    ...first,
    { kind: 'records.write', ...settingWrite('brand', '{}') },
    { kind: 'catalog.write', changes: [replace('lamp')], by: 'test' },
  ]
  const entries = bodies.map((body, position) => ({
    index: position + 2,
    command: { v: 1, id: `id${position}`, atMs: 1, clusterTimeMs: 1, body } as Command,
  }))
  return compareLogs(base, tree, [{ image: connection.serialize(), entries }])
}

test('a rule that has changed without a branch is found, with its command', () => {
  const { differences } = compare(changeRule(() => true))
  expect(differences).toMatchObject([{ command: { body: { kind: 'catalog.write' } } }])
})

test('a rule that has changed behind a branch passes', () => {
  expect(compare(changeRule((has) => has))).toMatchObject({ entries: 2, differences: [] })
})

test('a log ends where a test of the base has finalized the next level', () => {
  const level = featureLevel + 1
  const upgrade: CommandBody[] = [
    { kind: 'member.update', id: memberJoin('n1').id, level },
    { kind: 'upgrade.finalize', level },
  ]
  const { differences, uncovered } = compare(
    changeRule((has) => has),
    upgrade,
  )
  expect(differences).toEqual([])
  expect(uncovered).not.toContain('upgrade.finalize')
})

test('the commands that no log covers are named', () => {
  const { uncovered } = compare(base)
  expect(uncovered).toContain('order.place')
  expect(uncovered).not.toContain('catalog.write')
})
