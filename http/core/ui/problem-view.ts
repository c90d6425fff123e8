import { html } from 'hono/html'
import { problemKinds, toProblem, type Problem } from '#http/core/routes/problems.ts'
import type { ErrorCode, SoukError } from '#util/errors.ts'
import type { FieldError } from '#util/field-errors.ts'
import { toLabeledSentence } from './admin-components.ts'
import { buttonLink, finePrint, narrowView } from './components.ts'
import { getAdminLanguage, t } from './i18n/admin.ts'
import { getBuiltInMessages, type I18n, type MessageKey } from './i18n/messages.ts'
import type { View, Html } from './layouts/layout.ts'

const kinds = {
  400: 'input',
  401: 'entry',
  403: 'refused',
  404: 'missing',
  405: 'missing',
  408: 'busy',
  409: 'changed',
  410: 'missing',
  412: 'changed',
  413: 'input',
  415: 'input',
  422: 'input',
  429: 'often',
  500: 'failed',
  503: 'busy',
  504: 'unknown',
} as const satisfies { readonly [status in Problem['status']]: string }

/** Returns the view with the HTTP status and headers (such as `Retry-After`) that belong to `error`. */
export function withProblemStatus(view: View, error: SoukError): View {
  const { status, headers } = toProblem(error)
  return { ...view, status, headers: { ...view.headers, ...headers } }
}

/** The message that a form shows for each error code. */
export type ErrorMessages = { readonly [code in ErrorCode]?: MessageKey }

/** Renders an error page for shoppers, with translated advice and no technical detail. */
export function shopperProblemView({ status, headers, body }: Problem, i18n: I18n): View {
  const kind = kinds[status]
  const title = i18n.t(`problem.${kind}`)
  const { requestId } = body
  const reference =
    typeof requestId === 'string' ? finePrint(i18n.t('problem.number', { number: requestId })) : ''
  const content = html`<p>${i18n.t(`problem.${kind}Text`)}</p>
    ${reference}
    <p>${buttonLink('/', i18n.t('problem.back'))}</p>`
  return { ...narrowView(title, content, 'problem narrow'), status, headers: { ...headers } }
}

/** Renders an error page for staff, with the problem's detail. */
export function staffProblemView({ code, status, headers, message, body: details }: Problem): View {
  const { requestId, errors = [] } = details
  const language = getAdminLanguage()
  // In other languages, use the storefront's generic title for the status. The exact titles of error codes
  // exist only in English.
  const title =
    language === 'en' ? problemKinds[code].title : getBuiltInMessages(language)[`problem.${kinds[status]}`]
  const reference =
    typeof requestId === 'string' ? finePrint(t('Request ID: {requestId}', { requestId })) : ''
  return {
    ...adminProblemView(title, toLabeledSentence(message, errors as FieldError[]), reference),
    status,
    headers: { ...headers },
  }
}

/** Returns an error page of the admin, which links back to its start. */
export function adminProblemView(title: string, text: string, reference: Html | '' = ''): View {
  const content = html`<p>${text}</p>
    ${reference}
    <p>${buttonLink('/admin', t('Back to admin'), 'secondary')}</p>`
  return narrowView(title, content, 'problem')
}
