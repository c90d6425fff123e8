/**
 * Compiles the storefront of docs/extending/storefront.md, and uses it in a browser from another origin.
 */

import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { createServer } from 'vite'
import { expect, onTestFailed, onTestFinished, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { startShop } from '#test/fixtures/shop.ts'
import { needs } from '#test/harness/requirements.ts'
import { root } from '#test/repository/sources.ts'
import { chromium, launchBrowser } from './browser.ts'
import { importSample } from './visited-shop.ts'

/** Longer than any step takes on a busy machine. */
const stepTimeoutMs = 20_000
const run = promisify(execFile)
const guide = readFileSync(join(root, 'docs/extending/storefront.md'), 'utf8')
const tool = (name: string): string => join(root, 'node_modules/.bin', name)

/** As in Vite's own template. */
const compilerOptions = {
  target: 'es2023',
  module: 'esnext',
  lib: ['ES2023', 'DOM', 'DOM.Iterable'],
  types: [],
  moduleResolution: 'bundler',
  allowImportingTsExtensions: true,
  verbatimModuleSyntax: true,
  noEmit: true,
  strict: true,
  noUnusedLocals: true,
}

/** Writes the guide's code files, with this shop's URL substituted for port 8080. */
function writeGuide(directory: string, shopUrl: string): void {
  const files = [...guide.matchAll(/^\*\*([\w./]+)\*\*[^\n]*:\n\n```\w+\n(.*?)^```$/gms)]
  expect(files.map(([, name]) => name)).toEqual(['src/shop.ts', 'index.html', 'src/main.ts'])
  for (const [, name = '', text = ''] of files) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text.replaceAll('http://localhost:8080', shopUrl))
  }
}

test(
  'the example storefront from the documentation can search, fill a cart and place an order',
  needs(chromium),
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'souk-store-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const { port, release } = await claimBasePort()
    onTestFinished(release)
    const site = `http://localhost:${port}`
    const { app } = await startShop({ http: { corsOrigins: [site] } })
    await importSample(app)
    const shopUrl = `http://127.0.0.1:${(await listenLocally(app.app)).port}`

    writeGuide(directory, shopUrl)
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
    await run(tool('oazapfts'), [`${shopUrl}/openapi.json`, 'src/souk.ts'], { cwd: directory })
    writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['src'] }))
    await run(tool('tsc'), ['-p', '.'], { cwd: directory })

    const vite = await createServer({
      root: directory,
      configFile: false,
      logLevel: 'error',
      cacheDir: join(directory, 'cache'),
      server: { host: 'localhost', port, strictPort: true, hmr: false, fs: { strict: false } },
    })
    onTestFinished(async () => await vite.close())
    await vite.listen()

    const browser = await launchBrowser()
    onTestFinished(async () => await browser.close())
    const page = await browser.newPage()
    const wrong: string[] = []
    page.on('pageerror', ({ message }) => wrong.push(message))
    page.on('console', (message) => message.type() === 'error' && wrong.push(message.text()))
    onTestFailed(() => console.error('errors in the browser:', wrong))
    page.setDefaultTimeout(stepTimeoutMs)
    await page.goto(site)
    await page.waitForSelector('#products article')
    await page.fill('#search input', 'copper table lamp')
    await page.press('#search input', 'Enter')
    await page.click('#products article:first-child:has-text("Copper Table Lamp") button')
    await page.waitForSelector('#cart li:has-text("1 × ")')
    await page.fill('[name=name]', 'Ada')
    await page.fill('[name=email]', 'ada@example.org')
    await page.click('#order button')
    await page.waitForSelector('#news:has-text("Your order is S-000001.")')
    if (process.env['SOUK_SHOTS'])
      await page.screenshot({ path: join(process.env['SOUK_SHOTS'], 'storefront.png') })
    expect(wrong).toEqual([])
  },
)
