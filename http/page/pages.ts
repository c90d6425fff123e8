/** How a page is written and served. Every page and form works without scripts. */
import { setTimeout } from 'node:timers/promises'
import type { Context } from 'hono'
import { Fault, isFault } from '../../node/kit/faults.ts'
import { isCleanText, isGuest } from '../../node/kit/ids.ts'
import type { Shopper } from '../guard/auth.ts'
import { incomingOf } from '../guard/clients.ts'
import { withHome, withVisitorsHome } from '../guard/shoppers.ts'
import { isForOperators } from '../kit/audience.ts'
import { failureProblem } from '../kit/failures.ts'
import { decodeText, invalidRequest, readBytes, requireType } from '../kit/input.ts'
import { jsonSizeBytesMax } from '../kit/limits.ts'
import type { Problem } from '../kit/problems.ts'
import { serve } from '../requests.ts'
import type { Shop } from '../shop.ts'
import { render } from './layout.ts'
import type { View } from './layout.ts'
import { officeFrame } from './office-frame.ts'
import { shopperProblemView, staffProblemView } from './problem-view.ts'
import { shopFrame } from './shop-frame.ts'
import type { Visitor } from './shop-frame.ts'

type Answer = View | Response | Promise<View | Response>
export type Page = {
  readonly method: 'get' | 'post'
  readonly path: string
  readonly answer: (shop: Shop, context: Context) => Promise<Response>
}

/** Pages of one kind: `answer` lets the visitor in, and frames what the handler makes. `page` is the one that is asked for. */
export function pagesFor<Visit>(
  answer: (
    shop: Shop,
    context: Context,
    handler: (visit: Visit) => Answer,
    page: Omit<Page, 'answer'>,
  ) => Promise<Response>,
) {
  const method =
    (name: Page['method']) =>
    (path: string, handler: (visit: Visit) => Answer): Page => ({
      method: name,
      path,
      answer: (shop, context) => answer(shop, context, handler, { method: name, path }),
    })
  return { get: method('get'), post: method('post') }
}

/** `shopper` is null without a session. */
export type Visit = { readonly shop: Shop; readonly context: Context; readonly shopper: Shopper | null }

/** Pages for everybody. */
export const visitors = pagesFor<Visit>(async (shop, context, handler) => {
  shop.gate.requireSameOrigin(context)
  const given = shop.gate.credentials(context)
  const shopper = given.kind === 'session' ? given : null
  return await answerTo(shop, shopper, await handler({ shop, context, shopper }))
})

/** Pages without a visit: the console, and the reference of the API, which shoppers' programs need too. */
export const operators = pagesFor<Pick<Visit, 'shop' | 'context'>>(async (shop, context, handler) => {
  const made = await handler({ shop, context })
  return made instanceof Response
    ? made
    : await render(
        shop,
        made,
        shop.audience === 'everybody'
          ? officeFrame(shop, { path: context.req.path })
          : shopFrame(shop, { name: null }),
      )
})

/** Frames the view for this visitor. */
export async function answerTo(
  shop: Shop,
  shopper: Shopper | null,
  made: View | Response,
): Promise<Response> {
  const answer =
    made instanceof Response
      ? made
      : await render(shop, made, shopFrame(shop, await visitorOf(shop, shopper), made.q))
  return shopper === null ? answer : withHome(shop, shopper.claims.user, answer)
}

/** The page does not wait longer for the shopper's name. */
const nameWaitMs = 150

async function visitorOf(shop: Shop, shopper: Shopper | null): Promise<Visitor> {
  if (shopper === null || isGuest(shopper.claims.user)) return { name: null }
  const waiting = setTimeout(nameWaitMs, null, { ref: false })
  return { name: (await Promise.race([nameOf(shop, shopper), waiting])) ?? shop.words.say('account.title') }
}

async function nameOf(shop: Shop, { claims }: Shopper): Promise<string | null> {
  try {
    const { user } = await shop.replica.users.describe(claims.user)
    return user.name ?? user.email ?? null
  } catch (error) {
    if (isFault(error)) return null
    throw error
  }
}

const security = {
  // No inline scripts and styles.
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self' data: https: http:; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Origin-Agent-Cluster': '?1',
  // With no-referrer browsers send "Origin: null", as if our own forms were foreign.
  'Referrer-Policy': 'same-origin',
  'X-Content-Type-Options': 'nosniff',
  'X-DNS-Prefetch-Control': 'off',
  'X-Download-Options': 'noopen',
  'X-Frame-Options': 'DENY',
  'X-Permitted-Cross-Domain-Policies': 'none',
  'X-XSS-Protection': '0',
}

function secured(shop: Shop, context: Context, answer: Response): Response {
  for (const [name, value] of Object.entries(security)) answer.headers.set(name, value)
  if (shop.clients.isSecure(incomingOf(context)))
    answer.headers.set('Strict-Transport-Security', 'max-age=15552000')
  return answer
}

/** Browsers get problems as pages, other clients as documents. */
export function wantsPage(context: Context): boolean {
  return (context.req.header('accept') ?? '').includes('text/html')
}

export async function problemPage(shop: Shop, context: Context, problem: Problem): Promise<Response> {
  const isForStaff = shop.audience === 'everybody' && isForOperators(context.req.path)
  const answer = isForStaff
    ? await render(shop, staffProblemView(problem), officeFrame(shop))
    : await render(shop, shopperProblemView(problem, shop.words), shopFrame(shop, { name: null }))
  return secured(shop, context, withVisitorsHome(shop, context, answer))
}

export function servePage(shop: Shop, { method, path, answer }: Page): void {
  const handler = async (context: Context): Promise<Response> => {
    try {
      return secured(shop, context, await answer(shop, context))
    } catch (error) {
      if (!wantsPage(context)) throw error
      return await problemPage(shop, context, failureProblem(shop, context, error))
    }
  }
  serve(shop, method, path, handler)
}

export function seeOther(shop: Shop, location: string, ...cookies: string[]): Response {
  const answer = shop.answers.empty(303, { Location: location, 'Cache-Control': 'no-store' })
  for (const cookie of cookies) answer.headers.append('Set-Cookie', cookie)
  return answer
}

/** A form with files. Faults `unsupported-type`, `too-large`, `invalid-request`. */
export async function readMultipart(context: Context, sizeBytesMax: number): Promise<FormData> {
  requireType(context, ['multipart/form-data'])
  const bytes = await readBytes(context, sizeBytesMax)
  const headers = { 'content-type': context.req.header('content-type') ?? '' }
  return await new Response(new Uint8Array(bytes), { headers }).formData().catch((cause: unknown) => {
    throw new Fault('invalid-request', 'the form can’t be read', {}, { cause })
  })
}

/** The fields of a posted form. Browsers send CR LF for a line break, and count it as one letter. Faults `unsupported-type`, `too-large`, `invalid-request`. */
export async function readForm(
  context: Context,
  sizeBytesMax: number = jsonSizeBytesMax,
): Promise<{ [name: string]: string }> {
  requireType(context, ['application/x-www-form-urlencoded'])
  const text = decodeText(await readBytes(context, sizeBytesMax), 'the form')
  const fields = Object.fromEntries(new URLSearchParams(text.replace(/%0D%0A/gi, '%0A')))
  if (!Object.values(fields).every(isCleanText)) throw invalidRequest('the form is not a text')
  return fields
}
