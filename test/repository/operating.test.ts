/** Tests that the operator's guide covers every command and option of the launcher and of `souk`. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadCommands } from '../../cli/commands.ts'
import { flags as launcherFlags } from '../../scripts/cluster/options.ts'
import { root } from './sources.ts'

const allCommands = [
  'up',
  'status',
  'start',
  'resume',
  'add',
  'stop',
  'down',
  'kill',
  'pause',
  'wipe',
  'remove',
  'logs',
]

test('docs/operating.md names every command and option of the launcher', () => {
  const guide = readFileSync(join(root, 'docs/operating.md'), 'utf8')
  const options = Object.keys(launcherFlags).map((name) => `--${name}`)
  expect([...allCommands, ...options].filter((word) => !guide.includes(`\`${word}`))).toEqual([])
})

test('docs/operating.md names every command and flag of `souk`', async () => {
  const guide = readFileSync(join(root, 'docs/operating.md'), 'utf8')
  const described = [...(await loadCommands())]
  const flags = described.flatMap(([, command]) => Object.keys(command.flags).map((flag) => `--${flag}`))
  const words = new Set([...described.map(([name]) => `souk ${name}`), ...flags])
  expect([...words].filter((word) => !new RegExp(`\`${word}[ \`]`).test(guide))).toEqual([])
})
