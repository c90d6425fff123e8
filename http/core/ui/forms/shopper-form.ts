/**
 * Shows, validates and submits a storefront form. Unlike an admin form, it runs an action instead of editing
 * stored data, and its texts are in the shop's language.
 */

import { html } from 'hono/html'
import { isCommonPasswordError } from '#http/core/auth/common-passwords.ts'
import { type Visit, type PageResult, readForm } from '#http/core/routes/page.ts'
import { alert } from '#http/core/ui/components.ts'
import { type MessageKey, I18n } from '#http/core/ui/i18n/messages.ts'
import type { View, Html } from '#http/core/ui/layouts/layout.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { rethrowUnexpected, type ErrorCode } from '#util/errors.ts'
import type { Content, FormValues, Errors } from './fields.ts'
import {
  type Inputs,
  type InputValues,
  type InputFields,
  renderInputs,
  parseInputs,
  Invalid,
  Input,
} from './input.ts'
import { InputTypes, createInputs } from './inputs.ts'

/** The message for an error, and where it is shown: above the form, or at the named field. */
type Placement = MessageKey | readonly [name: string, message: MessageKey]

type Definition<Request extends Visit, Of extends Inputs> = {
  readonly inputs: (input: InputTypes, i18n: I18n, visit: Request) => Of
  /** The HTTP status if an input is invalid. The default is 400. */
  readonly invalidStatus?: number
  /** The form's action. It is called only if all inputs are valid. */
  readonly run: (values: InputValues<Of>, visit: Request & { readonly typed: FormValues }) => PageResult
  /**
   * The errors of `run` that the shopper can correct, which are shown in the form. Any other error leads to
   * the error page.
   */
  readonly errors?: { readonly [code in ErrorCode]?: Placement }
  readonly view: (
    fields: InputFields<Of>,
    visit: Request & { readonly typed: FormValues; readonly message: Content },
  ) => View | Promise<View>
}

/**
 * Returns the handlers of a storefront form. `show` renders the form. `submit` runs the form's action, or
 * renders the form again with the submitted input and the errors.
 */
export function shopperForm<Of extends Inputs, Request extends Visit = Visit>(form: Definition<Request, Of>) {
  const getInputs = (visit: Request): Of => form.inputs(createInputs(visit.shop), visit.shop.i18n, visit)
  const show = async (visit: Request, typed: FormValues = {}, reason?: string | Errors): Promise<View> => {
    const [message, errors] = typeof reason === 'string' ? [alert(reason), {}] : ['', reason ?? {}]
    const state = { typed, errors, optional: visit.shop.i18n.t('address.optional') }
    return await form.view(renderInputs(getInputs(visit), state), { ...visit, typed, message })
  }
  const submit = async (visit: Request, alreadyRead?: FormValues): Promise<View | Response> => {
    const { i18n } = visit.shop
    const typed = alreadyRead ?? (await readForm(visit.context))
    const values = parseInputs(getInputs(visit), typed)
    if (values instanceof Invalid)
      return { ...(await show(visit, typed, values.errors)), status: form.invalidStatus ?? 400 }
    try {
      return await form.run(values, { ...visit, typed })
    } catch (error) {
      rethrowUnexpected(error)
      const place = isCommonPasswordError(error) ? 'entry.passwordCommon' : form.errors?.[error.code]
      if (place === undefined) throw error
      const reason = typeof place === 'string' ? i18n.t(place) : { [place[0]]: i18n.t(place[1]) }
      return withProblemStatus(await show(visit, typed, reason), error)
    }
  }
  return { show, submit }
}

/** Returns an input that accepts any text, for a form that must not say which of its fields is wrong. */
export function unchecked(input: Input<string>): Input<string> {
  return input.with({ parse: (typed, name) => typed[name] ?? '' })
}

/**
 * Renders a form with browser validation turned off, because a browser's messages may not be in the shop's
 * language.
 */
export function shopperFormHtml(action: string, button: string, ...fields: Content[]): Html {
  return html`<form method="post" action="${action}" novalidate>${fields}<button>${button}</button></form>`
}
