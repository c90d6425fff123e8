/**
 * Tests that docs/reference/ and the API's page of limits are current. To renew them:
 * `npm run -s vitest -- test/repository/reference.test.ts --update`.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { flags as launcherFlags } from '#cli/local/options.ts'
import { computeBudgets } from '#http/core/server/rate-limits/budgets.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import { readTemplate, renderLimits } from './limits/render.ts'
import { referencePages } from './reference.ts'
import { listProductFiles, root } from './sources.ts'

test.each(Object.entries(referencePages))(
  'docs/reference/%s matches what the code generates',
  async (name, render) => {
    await expect(await render()).toMatchFileSnapshot(join(root, 'docs/reference', name))
  },
)

test('docs/extending/api/limits.md matches what the code generates', async () => {
  await expect(await renderLimits('api')).toMatchFileSnapshot(join(root, 'docs/extending/api/limits.md'))
})

test('the API’s page of limits has every rate limit', () => {
  const budgets = Object.entries(computeBudgets(1_000)).flatMap(([name, { slowRequests: _slow, ...rates }]) =>
    Object.keys(rates).map((rate) => `{budget ${name}.${rate}}`),
  )
  const others = Object.keys(computeIpLimits(1_000)).map((name) => `{address ${name}}`)
  const template = readTemplate('api')
  expect([...budgets, ...others].filter((placeholder) => !template.includes(placeholder))).toEqual([])
})

test('each constant that a message names as a limit is on a page of limits', () => {
  /** These refuse nothing, or the pages give them under another name. */
  const unlisted = new Set(
    'examinedOrdersMax previewRowsMax listLengthMax listedMax sizeBytesMax titlesMax editableRatesMax lowQuantityMax paidMax'.split(
      ' ',
    ),
  )
  const sources = listProductFiles().map((path) => readFileSync(join(root, path), 'utf8'))
  const findAll = (pattern: RegExp) =>
    new Set(sources.flatMap((source) => Array.from(source.matchAll(pattern), ([, name]) => name!)))
  const constants = findAll(/^(?:export )?const (\w+Max) =/gm)
  const named = findAll(/\b(?:count|max): (\w+Max)\b(?!\.)/g).intersection(constants)
  expect(named).toContain('attributesMax')
  const templates = readTemplate('api') + readTemplate('reference')
  expect([...named.difference(unlisted)].filter((name) => !templates.includes(` ${name}}`))).toEqual([])
})

test('the launcher’s reference page names every command and option', () => {
  const page = referencePages['launcher.md']()
  const commands = 'status start resume add stop down kill pause wipe remove logs'.split(' ')
  const options = Object.keys(launcherFlags).map((name) => `--${name}`)
  expect(['[up]', ...commands, ...options].filter((word) => !page.includes(` ${word} `))).toEqual([])
})

test('the reference page of metrics lists every metric that the alerts and the dashboard use', () => {
  const page = referencePages['metrics.md']()
  const names = ['alerts.yaml', 'grafana.json'].flatMap(
    (file) => readFileSync(join(root, 'deploy', file), 'utf8').match(/\bsouk_\w+/g) ?? [],
  )
  expect(names).toContain('souk_members_alive')
  const isListed = (name: string): boolean => page.includes(`\`${name.replace(/_(bucket|count|sum)$/, '')}\``)
  expect(names.filter((name) => !isListed(name))).toEqual([])
})
