import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Page } from 'playwright-core'

const axe = readFileSync(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8')

type Found = { readonly id: string; readonly nodes: readonly { readonly html: string }[] }

/** Runs axe, which must be in the page already. `rules` limits the run to the rules with these ids. */
async function runAxe(page: Page, rules?: readonly string[]): Promise<string[]> {
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly: rules })
  // Return only the violations, because copying the whole result out of the browser is slow.
  const violations = await page.evaluate<Found[]>(
    `axe.run(document, ${options}).then((all) => all.violations)`,
  )
  return violations.flatMap(({ id, nodes }) =>
    nodes.slice(0, 3).map(({ html }) => `${id}: ${html.slice(0, 160)}`),
  )
}

/** Returns each axe violation as `rule: element`. */
export async function findings(page: Page): Promise<string[]> {
  await page.evaluate(axe)
  return await runAxe(page)
}

async function switchColorScheme(page: Page, colorScheme: 'light' | 'dark'): Promise<void> {
  await page.emulateMedia({ colorScheme })
  // End the CSS transitions that the switch has started, or axe would measure colors halfway between both
  // schemes. An inherited color can start another transition in a child, so repeat until none is left.
  await page.evaluate(`{
    const list = () => document.getAnimations().filter((animation) => animation instanceof CSSTransition)
    for (let running = list(); running.length > 0; running = list())
      for (const transition of running) transition.finish()
  }`)
}

/**
 * Like {@link findings} for a page in light mode, and adds the violations of the same page in dark mode. Dark
 * mode changes only colors, so only the rules about colors run a second time.
 */
export async function findingsInBothModes(page: Page): Promise<string[]> {
  const light = await findings(page)
  await switchColorScheme(page, 'dark')
  const dark = await runAxe(page, ['color-contrast', 'link-in-text-block'])
  await switchColorScheme(page, 'light')
  return [...light, ...dark.map((finding) => `in dark mode, ${finding}`)]
}
