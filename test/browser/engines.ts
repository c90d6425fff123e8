/** The browser engines besides Chromium, and the steps of a visit in them. */

import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '#test/fixtures/real-cluster.ts'
import { findProgram, installCommand, linux, program } from '#test/harness/requirements.ts'
import { launchFirefox, launchWebKit, type Tab } from './webdriver.ts'

const readTimeoutMs = 3_000
const firefoxPath = findProgram('firefox-esr', 'firefox')

/** Each engine, and what it needs on this machine. */
export const engines = [
  {
    name: 'Firefox',
    requirements: [
      { name: 'Firefox', isMet: firefoxPath !== undefined, remedy: installCommand('firefox-esr', 'firefox') },
    ],
    launch: () => launchFirefox(firefoxPath!),
  },
  {
    name: 'WebKit',
    requirements: [linux, program('WebKitWebDriver', 'webkit2gtk-driver'), program('xvfb-run', 'xvfb xauth')],
    launch: launchWebKit,
  },
]

/**
 * Waits until a page has loaded, and an expression is true in it.
 * @throws On timeout, with the last error of the expression.
 */
export async function waitFor(tab: Tab, expression: string, timeoutMs?: number): Promise<void> {
  let cause: unknown
  // A page can't be read while it navigates.
  const check = () =>
    tab
      .read<boolean>(`document.readyState === 'complete' && Boolean(${expression})`)
      .catch((error: unknown) => {
        cause = error
        return false
      })
  // WebKit may never answer a script that it gets while the page changes.
  const checkBriefly = () => Promise.race([check(), sleep(readTimeoutMs, false)])
  await until(expression, checkBriefly, timeoutMs).catch((error: Error) => {
    throw new Error(error.message, { cause })
  })
}

/** Returns the expression that finds an element. */
export const query = (selector: string): string => `document.querySelector(${JSON.stringify(selector)})`

/** Starts to open a URL. The delay lets the browser answer the command before the page is gone. */
export async function navigate(tab: Tab, url: string): Promise<void> {
  await tab.read(`(window.isOld = true, setTimeout(() => location.assign(${JSON.stringify(url)}), 50))`)
}

/** Opens a URL, and waits until the new page has loaded. */
export async function visit(tab: Tab, url: string): Promise<void> {
  await navigate(tab, url)
  await waitFor(tab, `!window.isOld && location.protocol.startsWith('http')`)
}

/** Waits for an element and clicks it. It is scrolled to the center first, because bars cover the edges. */
export async function press(tab: Tab, selector: string): Promise<void> {
  await waitFor(tab, `${query(selector)}?.getClientRects().length`)
  await tab.read(`(${query(selector)}.scrollIntoView({ block: 'center', behavior: 'instant' }), 0)`)
  await tab.click(selector)
}

/** Fills in the checkout's fields by their names, and waits until the page has its totals. */
export async function fillInCheckout(tab: Tab, fields: { readonly [name: string]: string }): Promise<void> {
  const { country = '', ...others } = fields
  for (const [name, value] of Object.entries({ country, ...others })) {
    const selector = `.checkout [name=${name}]`
    await waitFor(tab, `${query(selector)} && !${query('.checkout.updating')}`)
    const isChosen = await tab.read<boolean>(`((field) => {
      if (field.matches('input:not([type=hidden]), textarea')) return false
      field.value = ${JSON.stringify(value)}
      for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, { bubbles: true }))
      return true
    })(${query(selector)})`)
    if (!isChosen) await tab.type(selector, value)
  }
  await tab.read('(document.activeElement.blur(), 0)')
  await waitFor(tab, `!${query('.checkout.updating')}`)
}
