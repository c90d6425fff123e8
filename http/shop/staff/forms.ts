/** Helpers that the login pages and the profile page share. */

import { html } from 'hono/html'
import type { AppRequest } from '#http/core/context.ts'
import { inAdminLanguage } from '#http/core/routes/admin-language.ts'
import { createPageBuilder, readForm, type PageResult } from '#http/core/routes/page.ts'
import type { Content, Errors, FormValues } from '#http/core/ui/forms/fields.ts'
import {
  Invalid,
  parseInputs,
  renderInputs,
  type Input,
  type InputFields,
  type Inputs,
  type InputValues,
} from '#http/core/ui/forms/input.ts'
import { createInputs, type InputTypes } from '#http/core/ui/forms/inputs.ts'
import { assignErrors, attempt } from '#http/core/ui/forms/submission.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { adminLayout } from '#http/core/ui/layouts/admin-layout.ts'
import { render, type Html, type View } from '#http/core/ui/layouts/layout.ts'

const passwordLengthMin = 12
const secret = { type: 'password', lengthMax: 200, isVerbatim: true } as const

/** Defines the admin's pages that need no login. They have no menu. */
export const entryPage = createPageBuilder<AppRequest>((shop, context, handler) =>
  inAdminLanguage({ shop, context }, async () => {
    shop.auth.requireSameOrigin(context)
    const result = await handler({ shop, context })
    if (result instanceof Response) return result
    const header = html`<header class="entry-head">
      <a href="${shop.hosts.homeHref}"
        ><img src="/assets/souk.svg" alt="" width="28" height="28" />${shop.branding.brand.name}</a
      >
    </header>`
    return await render({ shop, context }, result, {
      ...adminLayout(shop),
      header,
      footer: '',
    })
  }),
)

type Definition<Request, Of extends Inputs> = {
  readonly inputs: (input: InputTypes) => Of
  /** Runs if all inputs are valid. A SoukError shows the form again. */
  readonly run: (values: InputValues<Of>, request: Request) => PageResult
  readonly view: (
    fields: InputFields<Of>,
    request: Request & { readonly typed: FormValues; readonly message: Content; readonly errors: Errors },
  ) => View
}

/** Returns the handlers of a form that runs an action, as `shopperForm` does for the storefront. */
export function actionForm<Of extends Inputs, Request extends AppRequest = AppRequest>(
  form: Definition<Request, Of>,
) {
  const show = (
    request: Request,
    typed: FormValues = {},
    message: Content = '',
    errors: Errors = {},
  ): View => {
    const fields = renderInputs(form.inputs(createInputs(request.shop)), { typed, errors })
    return form.view(fields, { ...request, typed, message, errors })
  }
  const submit = async (request: Request, alreadyRead?: FormValues): Promise<View | Response> => {
    const typed = alreadyRead ?? (await readForm(request.context))
    const inputs = form.inputs(createInputs(request.shop))
    const values = parseInputs(inputs, typed)
    if (values instanceof Invalid) return { ...show(request, typed, '', values.errors), status: 400 }
    return await attempt(
      () => form.run(values, request),
      (_, error) => {
        const { message, errors } = assignErrors(inputs, error)
        return show(request, typed, message, errors)
      },
    )
  }
  return { show, submit }
}

/** Returns the input for entering one's current password. */
export function currentPassword(input: InputTypes, label = t('Password')): Input<string> {
  return input.text(label, { ...secret, autocomplete: 'current-password' })
}

/** Returns the input for choosing a password. */
export function newPassword(input: InputTypes): Input<string> {
  const hint = t('Use at least {count} characters.', { count: passwordLengthMin })
  return input
    .text(t('New password'), { ...secret, autocomplete: 'new-password', hint })
    .convert((text) => (text.length < passwordLengthMin ? new Invalid(hint) : text), String)
}

/** Returns the input for a person's name. */
export function personName(input: InputTypes): Input<string> {
  return input.text(t('Name'), { lengthMax: 60, hint: t('Shown in the change history.') })
}

/** Renders the field that tells a password manager whose password a form sets. */
export function usernameField(email: string): Html {
  return html`<input type="text" autocomplete="username" value="${email}" hidden />`
}
