/** A shopper who takes random steps in a real browser, in two tabs and two languages. */

import type { Page } from 'playwright-core'
import { until } from '#test/fixtures/real-cluster.ts'
import { ada } from '#test/fixtures/shopper.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { fillIn, switchTo } from './browser.ts'

/** The discount code that the shop must have. */
export const code = 'WELCOME10'

/** Something that a shopper does. */
type Step = {
  readonly name: string
  /** How often the step is chosen, compared with the other steps that are possible. */
  readonly weight: number
  /** The step is possible only on a page that has this element. */
  readonly needs?: string
  readonly take: (shopper: RandomShopper) => Promise<unknown>
}

const orderButton = 'button#order'

/** Returns a total's digits, which are the same in every language. */
export const toCents = (text: string): number => Number(text.replaceAll(/\D/g, ''))

/** The state of a shopper's browser. */
export class RandomShopper {
  readonly random: SeededRandom
  page: Page
  /** The total that the page showed at each click on the order's button, in cents. */
  readonly agreedTotals: number[] = []
  /** Whether the page may be out of date, because another tab has been used since it was loaded. */
  isBehind = false

  constructor(page: Page, random: SeededRandom) {
    this.page = page
    this.random = random
  }

  async has(selector: string): Promise<boolean> {
    return (await this.page.locator(selector).count()) > 0
  }

  /** Takes one of the steps that are possible on the page. `announce` gets its name first. */
  async step(announce: (name: string) => void): Promise<void> {
    const possible: Step[] = []
    for (const step of steps)
      if (step.needs === undefined || (await this.has(step.needs)))
        possible.push(...Array<Step>(step.weight).fill(step))
    const { name, take } = this.random.pick(possible)
    announce(name)
    await take(this)
    await this.settle()
  }

  /** Waits until the page has loaded, and has no update under way. */
  async settle(): Promise<void> {
    const isIdle = `document.readyState === 'complete' && !document.querySelector('.updating, .writing')`
    // A page can't be read while it reloads itself.
    await until('the page is idle', () => this.page.evaluate(isIdle).catch(() => false))
  }

  /** Runs an action that loads another page, and waits for that page. */
  async leave(action: () => Promise<unknown>): Promise<void> {
    await Promise.all([this.page.waitForEvent('load'), action()])
    this.isBehind = false
  }

  /** Opens a path in the language of the page. */
  async open(path: string): Promise<void> {
    const prefix = (await this.has('html[lang=fr]')) ? '/fr' : ''
    await this.leave(() => this.page.goto(prefix + path))
  }

  /** Goes back or forward, unless that would leave the shop. */
  async traverse(direction: 'Back' | 'Forward'): Promise<void> {
    if (await this.page.evaluate(`navigation.canGo${direction}`))
      await this.leave(() => this.page[`go${direction}`]())
  }

  /** Fills in the checkout, and clicks the order's button once or twice. */
  async order(fields: typeof ada): Promise<void> {
    await fillIn(this.page, '.checkout', fields)
    await this.settle()
    // An update of the form leads to the cart if another tab has emptied it.
    if (!(await this.has(orderButton))) return
    this.agreedTotals.push(toCents(await this.page.innerText('#total')))
    await this.leave(() => this.page.click(orderButton, { clickCount: this.random.pick([1, 2]) }))
  }

  async switchTab(): Promise<void> {
    const context = this.page.context()
    const other = context.pages().find((page) => page !== this.page)
    this.page = other ?? (await context.newPage())
    await this.page.bringToFront()
    if (other === undefined) await this.page.goto('/cart')
    this.isBehind = other !== undefined
  }
}

async function add(shopper: RandomShopper): Promise<void> {
  await shopper.open(`/products/${shopper.random.pick(['lamp', 'shirt'])}`)
  await shopper.page.click('#add')
  await shopper.page.click('.added .close')
}

async function applyCode({ page, random }: RandomShopper): Promise<void> {
  if (!(await page.isVisible('#code'))) await page.click('#discount-panel > summary')
  await page.fill('#code', random.pick([code, code, 'MISTYPED']))
  await page.click('#apply-code')
}

async function submit(shopper: RandomShopper, path: string, fields: { [name: string]: string }) {
  await shopper.open(path)
  const form = `main form[action$="${path}"]`
  await fillIn(shopper.page, form, fields)
  await shopper.leave(() => shopper.page.click(`${form} button`))
}

async function glance(shopper: RandomShopper): Promise<void> {
  await shopper.open('/cart')
  await shopper.traverse('Back')
}

function follow(name: string, weight: number, link: string): Step {
  return { name, weight, needs: link, take: (shopper) => shopper.leave(() => shopper.page.click(link)) }
}

const { email } = ada

const steps: readonly Step[] = [
  { name: 'add an item', weight: 4, take: add },
  follow('open the cart', 3, 'a.bag'),
  follow('check out', 12, 'a#checkout'),
  {
    name: 'switch the language',
    weight: 2,
    needs: '.localization',
    take: (shopper) => shopper.leave(() => switchTo(shopper.page, '.languages a:not([aria-current])')),
  },
  { name: 'add one more', weight: 3, needs: '.step', take: ({ page }) => page.click('.step[value="1"]') },
  {
    name: 'remove an item',
    weight: 1,
    needs: '.cart [name=remove]',
    take: ({ page }) => page.click('.cart [name=remove]'),
  },
  { name: 'enter a code', weight: 4, needs: '#code', take: applyCode },
  {
    name: 'remove the code',
    weight: 2,
    needs: '#remove-code',
    take: ({ page }) => page.click('#remove-code'),
  },
  { name: 'order', weight: 8, needs: orderButton, take: (shopper) => shopper.order(ada) },
  {
    name: 'order without a city',
    weight: 4,
    needs: orderButton,
    take: (shopper) => shopper.order({ ...ada, city: '' }),
  },
  {
    name: 'mistype a login',
    weight: 1,
    take: (shopper) => submit(shopper, '/login', { email, password: 'x' }),
  },
  {
    name: 'look up an order',
    weight: 1,
    take: (shopper) => submit(shopper, '/find-order', { number: '1', email }),
  },
  // The hard case of Back is a page that a form has returned.
  { name: 'glance at the cart', weight: 15, needs: 'main [role=alert], .order', take: glance },
  { name: 'go back', weight: 6, take: (shopper) => shopper.traverse('Back') },
  { name: 'go forward', weight: 2, take: (shopper) => shopper.traverse('Forward') },
  { name: 'reload', weight: 2, take: (shopper) => shopper.leave(() => shopper.page.reload()) },
  { name: 'switch the tab', weight: 3, take: (shopper) => shopper.switchTab() },
]
