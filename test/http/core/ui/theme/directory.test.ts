/** `--theme DIR`: branding loaded from files. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readTheme } from '../../../../../http/core/ui/theme/directory.ts'
import { SoukError } from '../../../../../node/util/errors.ts'
import { asAdmin, fetchFrom, startShop } from '../../../../fixtures/shop.ts'

/** Generous, for busy machines. */
const pollOptions = { timeout: 15_000 }

function directory(files: { [name: string]: string }): string {
  const made = mkdtempSync(join(tmpdir(), 'souk-theme-'))
  onTestFinished(() => rmSync(made, { recursive: true }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(made, name), text)
  return made
}

test('one node’s theme applies on all nodes, and admin settings override it', async () => {
  const { apps } = await startShop({ nodes: 2 })
  const [one, other] = apps
  if (one === undefined || other === undefined) throw new Error('there are two nodes')
  const page = async (): Promise<string> =>
    (await fetchFrom(other, '/', { headers: { accept: 'text/html' } })).text
  const theme = { name: 'From Files', locale: 'de', footer: { text: 'From files, too' }, corners: 'square' }
  const files = {
    'theme.json': JSON.stringify(theme),
    'texts.json': '{"frame.cart": "Beutel"}',
    'theme.css': '@font-face{src:url("own.woff2")}',
    'own.woff2': 'wOF2 own',
  }
  one.app.setTheme(
    readTheme(directory({ ...files, 'logo.svg': '<svg xmlns="http://www.w3.org/2000/svg"/>' })),
  )
  await vi.waitFor(
    async () => expect(await page()).toMatch(/alt="From Files"[\s\S]+>Beutel\b[\s\S]+From files, too/),
    pollOptions,
  )
  await vi.waitFor(async () => expect(await page()).toContain('/assets/theme-'), pollOptions)
  const [, font] = /url\((.+)\)/.exec((await fetchFrom(other, '/assets/theme.css')).text) ?? []
  expect((await fetchFrom(other, `/assets/${font}`)).text).toBe('wOF2 own')
  expect((await fetchFrom(other, '/assets/shop.css')).text).toContain('--souk-radius:0px')
  await fetchFrom(one, '/api/admin/shop', {
    method: 'PUT',
    headers: asAdmin,
    json: { name: 'From the Office' },
  })
  await vi.waitFor(
    async () => expect(await page()).toMatch(/alt="From the Office"[\s\S]+From files, too/),
    pollOptions,
  )
})

test.each([
  [{ 'theme.json': '{' }, 'theme.json is not JSON'],
  [{ 'theme.json': '{"accent": "red"}' }, 'accent'],
  [{ 'texts.json': '{"frame.cart": "{"}' }, 'texts.frame.cart'],
  [{ 'theme.json': '{"corner": "square"}' }, 'corner'],
  [{ 'own.woff2': 'OTTO' }, 'own.woff2 is not a WOFF2 font'],
  [{ 'logo.svg': '', 'logo.png': '' }, 'there are two logos'],
])('an invalid file is rejected by name: %o', (files, message) => {
  const made = directory(files)
  expect(() => readTheme(made)).toThrow(message)
})

test('an unreadable file is rejected by name, so a running node continues', () => {
  const made = directory({})
  mkdirSync(join(made, 'theme.json'))
  expect(() => readTheme(made)).toThrow(new SoukError('invalid-request', 'theme.json can’t be read'))
})
