/** The admin page that erases a person: an address, a preview, and a confirmation. */
import { html } from 'hono/html'
import type { ErasureReport } from '../../../node/erasure/erasure.ts'
import { check } from '../../kit/input.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm } from '../../page/pages.ts'
import { facts, hidden } from '../../page/parts.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { orderHref } from '../orders/parts.ts'
import { erasePerson, erasureBody } from './routes.ts'

const path = '/admin/erasures'

function view(title: string, content: Html): View {
  const body = html`<article class="narrow">
    <h1>${title}</h1>
    ${content}
  </article>`
  return { title, body }
}

function searchView(notice: Html | '' = ''): View {
  return view(
    'Erase a person',
    html`${notice}
      <p>Finds the account and all orders with an e-mail address. You see them before anything is erased.</p>
      <form method="post" action="${path}/preview">
        <label>
          E-mail address
          <input name="email" inputmode="email" required minlength="3" maxlength="254" autocomplete="off" />
        </label>
        <button>Find</button>
      </form>`,
  )
}

function reportHtml({ account, closedOrders, openOrders, pending }: ErasureReport): Html {
  const counts = facts({
    Account: account === null ? 'none' : 'yes',
    'Closed orders': closedOrders,
    'Open orders': openOrders,
  })
  if (openOrders === 0) return counts
  return html`${counts}
    <p>Open orders keep their contact until they are shipped, cancelled or refunded, and then lose it:</p>
    <ul>
      ${pending.map(({ id, number }) => html`<li><a href="${orderHref(id)}">${number ?? id}</a></li>`)}
      ${openOrders > pending.length ? html`<li>and ${openOrders - pending.length} more</li>` : ''}
    </ul>`
}

async function readEmail({ context }: OfficeVisit): Promise<string> {
  return check(erasureBody, await readForm(context), 'form').email
}

async function preview(visit: OfficeVisit): Promise<View> {
  const email = await readEmail(visit)
  const report = await visit.shop.replica.erasures.preview(email)
  if (report.account === null && report.closedOrders + report.openOrders === 0)
    return searchView(html`<p class="notice" role="status">No account and no order has ${email}.</p>`)
  return view(
    `Erase ${email}?`,
    html`${reportHtml(report)}
      <p>
        The account, its addresses and the cart are deleted. The orders stay, without contact, note and
        tracking number. This can’t be undone.
      </p>
      <form method="post" action="${path}">${hidden({ email })}<button>Yes, erase</button></form>
      <p><a href="${path}">Back</a></p>`,
  )
}

async function erase(visit: OfficeVisit): Promise<View> {
  const report = await erasePerson(visit.shop, visit.staff, await readEmail(visit))
  return view(
    'The person is erased',
    html`${reportHtml(report)}
      <p>Exports, backups and the systems that receive your webhooks may still have the data.</p>
      <p><a href="${path}">Erase another person</a></p>`,
  )
}

/** The pages for erasure. Only operators may open them. */
export const erasurePages: readonly Page[] = [
  office.get(path, () => searchView()),
  office.post(`${path}/preview`, preview),
  office.post(path, erase),
]
