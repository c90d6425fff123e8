/**
 * Implements an admin form that edits a setting or a record: it shows, validates, saves and deletes,
 * following the Post/Redirect/Get pattern.
 */

import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import type { RouteOptions } from '#http/core/routes/options.ts'
import { seeOther, readForm, type Page } from '#http/core/routes/page.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { alert, newTabLink } from '#http/core/ui/components.ts'
import { t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { SettingValue, Setting } from '#node/api.ts'
import { notFound, rethrowUnless } from '#util/errors.ts'
import { type Content, type FormValues, type Errors, hasErrors } from './fields.ts'
import { doneNotice, type FormPage, formPageView } from './form-page.ts'
import {
  type Inputs,
  type InputFor,
  type InputValues,
  type InputFields,
  parseInputs,
  Invalid,
  formatInputs,
  renderInputs,
} from './input.ts'
import { InputTypes, createInputs } from './inputs.ts'
import {
  attempt,
  readInputs,
  correctFields,
  assignErrors,
  listUploads,
  runAction,
  type Outcome,
} from './submission.ts'

/** Route patterns. Their parameters are filled in from the request. */
type Paths = {
  readonly path: string
  /** The path of the form for a new record. It lacks the record's id, which is a parameter of `path`. */
  readonly addPath?: string
  /**
   * The list page to which saving, deleting and "Cancel" return. Omit it for a form that has its own menu
   * item, such as a settings page.
   */
  readonly listPath?: string
  /**
   * The URL to redirect to after a change. The default is the list page with `?done=saved` or
   * `?done=deleted`.
   */
  readonly donePath?: string
}

/** The permissions to view and to submit the form, and its size limits. */
type Access = Pick<RouteOptions, 'isSensitive'> & {
  readonly read: Permission
  readonly write: Permission
  readonly limits?: RouteOptions
}

/**
 * The stored value that a form edits. Without a `revision`, concurrent edits are not detected, and the last
 * save wins.
 */
type Loaded<Value = object> = { readonly value: Value; readonly revision?: number }
type ValueIn<Stored extends Loaded | null> = NonNullable<Stored>['value']
/** Inputs for the fields of `Value`. An input that is named like a field must produce that field's type. */
type InputsFor<Value> = Inputs & { readonly [key in keyof Value]?: InputFor<Value[key]> }

/** A request to a form. `stored` is null for a new record. */
export type Edit<Stored> = AdminVisit & { readonly stored: Stored }
/**
 * A submitted form. `revision` is the revision that the stored value had when the form was rendered, or 0 if
 * it had none.
 */
type Submit<Stored> = Edit<Stored> & { readonly revision: number; readonly typed: FormValues }

type Definition<Stored extends Loaded | null, Of extends Inputs, Result> = {
  readonly route: Paths
  /**
   * What messages call the edited object, such as "legal settings" or "rate". Mark it with `msg` for
   * translation.
   */
  readonly noun: string
  /** Returns null if the record that the path names does not exist. */
  readonly load: (visit: AdminVisit) => Stored | Promise<Stored>
  /** Returns the initial values of the form for a new record. */
  readonly initial?: (visit: AdminVisit) => Loaded
  readonly inputs: (input: InputTypes, edit: Edit<Stored>) => Of
  /**
   * Stores the parsed values. It is called only if all inputs are valid.
   * @throws `precondition-failed` for a stale revision, or an error with field errors
   */
  readonly save: (values: InputValues<Of>, submit: Submit<Stored>) => Promise<Result>
  /** Returns the URL, the page or the response that follows a save, instead of the usual redirect. */
  readonly next?: (result: Result, submit: Submit<Stored>) => Outcome | Promise<Outcome>
  /**
   * Deletes the record.
   * @throws `not-found` if it does not exist. The list then says that nothing was deleted.
   */
  readonly remove?: (visit: AdminVisit, revision: number) => Promise<unknown>
  /**
   * Renders the list page with `message`. It is used when an action fails and its record no longer exists, so
   * the form can't be shown.
   */
  readonly list?: (visit: AdminVisit, message: Content) => View
  /** Additional success messages, keyed by the value of `?done=`. Mark them with `msg` for translation. */
  readonly notices?: FormValues
  /** Arranges the rendered inputs. If `isRejected`, they hold a submission that was not saved. */
  readonly layout: (
    fields: InputFields<Of>,
    edit: Edit<Stored> & { readonly isRejected: boolean },
  ) => Content | FormPage | Promise<FormPage>
}

type Shown = { readonly message: Content; readonly typed?: FormValues; readonly errors?: Errors }

const parameter = /:(\w+)/g

function fillPath(pattern: string, { context }: AdminVisit): string {
  return pattern.replace(parameter, (_, name: string) => encodeURIComponent(context.req.param(name) ?? ''))
}

/** Returns the revision that a form was rendered at, or 0 if it sends none. */
export function parseFormRevision({ revision = '' }: FormValues): number {
  return /^\d{1,15}$/.test(revision) ? Number(revision) : 0
}

/** The handlers of a form. Use `editPages`, unless the form shares its page with other actions. */
export class Editor<Stored extends Loaded | null, Of extends InputsFor<ValueIn<Stored>>, Result> {
  readonly #form: Definition<Stored, Of, Result>

  constructor(form: Definition<Stored, Of, Result>) {
    this.#form = form
  }

  /**
   * Returns the routes that show and save the form. Viewing it needs the `read` permission, and saving needs
   * `write`. The form for a new record needs `write` even for viewing, unless it is part of the list page.
   */
  routes({ read, write, limits = {}, isSensitive = false }: Access): Page[] {
    const { path, addPath, listPath } = this.#form.route
    return (addPath === undefined ? [path] : [addPath, path]).flatMap((at) => [
      adminPage(at === path || at === listPath ? read : write).get(at, this.show),
      adminPage(write).post(at, { isSensitive, ...limits }, this.save),
    ])
  }

  /**
   * Renders the form with the stored values, and `message` above it. By default, the message confirms the
   * change that was just saved, if any.
   * @throws `not-found`
   */
  readonly show = async (visit: AdminVisit, message?: Content): Promise<View> => {
    const { notices } = this.#form
    const noun = t(this.#form.noun)
    const edit = await this.#load(visit)
    if (this.#isGone(edit)) throw notFound(t('there is no such {noun}', { noun }))
    return await this.render(edit, { message: message ?? doneNotice(visit, capitalize(noun), notices) })
  }

  /** Saves the form and redirects, or renders it again with what was typed and why nothing was saved. */
  readonly save = async (visit: AdminVisit): Promise<View | Response> => {
    const edit = await this.#load(visit)
    const inputs = this.#form.inputs(createInputs(visit.shop), edit)
    const { typed, errors: fileErrors, status = 400 } = await readInputs(visit.context, inputs)
    if (typed['remove'] === 'true' && this.#form.remove !== undefined) return await this.remove(visit, typed)
    if (this.#isGone(edit)) return await this.#renderConflict(edit, typed)
    const values = parseInputs(inputs, typed)
    if (values instanceof Invalid || hasErrors(fileErrors)) {
      const errors = { ...(values instanceof Invalid ? values.errors : {}), ...fileErrors }
      return { ...(await this.render(edit, { typed, errors, message: alert(t(correctFields)) })), status }
    }
    const submit = { ...edit, typed, revision: parseFormRevision(typed) }
    const outcome = await attempt(
      async () => ({ result: await this.#form.save(values, submit) }),
      async (_, error) =>
        error.code === 'precondition-failed'
          ? await this.#renderConflict(await this.#load(visit), typed)
          : await this.render(edit, { typed, ...assignErrors(inputs, error) }),
    )
    if (!('result' in outcome)) return outcome
    const next = (await this.#form.next?.(outcome.result, submit)) ?? this.#doneHref(visit, 'saved')
    return typeof next === 'string' ? seeOther(visit.shop, next) : next
  }

  /**
   * Deletes the record and redirects to the list. `save` also calls it, if the form is submitted with
   * `remove=true`.
   */
  readonly remove = (visit: AdminVisit, typed?: FormValues): Promise<View | Response> =>
    this.act(visit, async () => {
      const revision = parseFormRevision(typed ?? (await readForm(visit.context)))
      try {
        await this.#form.remove?.(visit, revision)
        return this.#doneHref(visit, 'deleted')
      } catch (error) {
        rethrowUnless(error, 'not-found')
        // Show the list instead of an error page, because a double click sends the form twice.
        const { path, listPath = path } = this.#form.route
        return `${fillPath(listPath, visit)}?done=absent`
      }
    })

  /**
   * Runs an action of the form's page other than saving, such as deleting. If the action fails, it renders
   * the error message above the form with the stored values.
   */
  act(visit: AdminVisit, action: () => Promise<Outcome>): Promise<View | Response> {
    return runAction(visit, action, async (_, message, error) => {
      const edit = await this.#load(visit)
      if (this.#isGone(edit)) {
        if (this.#form.list === undefined) throw error
        return this.#form.list(visit, message)
      }
      const conflict = alert(`${this.#describeConflict(edit)} ${t('Review their changes first.')}`)
      return await this.render(edit, { message: error.code === 'precondition-failed' ? conflict : message })
    })
  }

  /**
   * Renders the form. It shows the submitted input `typed` if that is given, and otherwise the stored values.
   */
  async render(edit: Edit<Stored>, { message, errors = {}, ...shown }: Shown): Promise<View> {
    const { layout } = this.#form
    const noun = t(this.#form.noun)
    const { path, addPath, listPath } = this.#form.route
    const inputs = this.#form.inputs(createInputs(edit.shop), edit)
    const { value, revision = '' } = this.#getCurrent(edit)
    const typed = shown.typed ?? { ...formatInputs(inputs, value), revision: String(revision) }
    const fields = renderInputs(inputs, { typed, errors, optional: t('(optional)') })
    const content = await layout(fields, { ...edit, isRejected: shown.typed !== undefined })
    const isNew = edit.stored === null
    const recordTitle = isNew ? t('Add {noun}', { noun }) : t('Edit {noun}', { noun })
    const frame = {
      title: addPath === undefined ? capitalize(noun) : recordTitle,
      action: fillPath(isNew ? (addPath ?? path) : path, edit),
      listHref: listPath && fillPath(listPath, edit),
      isMultipart: listUploads(inputs).length > 0,
      revision: typed['revision'],
    }
    const page = typeof content === 'object' && 'fields' in content ? content : { fields: content }
    return formPageView(edit.shop, { ...frame, noun, isNew, message }, page)
  }

  /**
   * Handles a conflict with somebody else's change. It renders the submitted input with a warning, and with
   * the current revision, so that saving again overwrites the other change.
   */
  async #renderConflict(edit: Edit<Stored>, submitted: FormValues): Promise<View> {
    const { path, listPath = path } = this.#form.route
    const isGone = this.#isGone(edit)
    const href = fillPath(edit.stored === null ? listPath : path, edit)
    const a = (content: Html): Html => newTabLink(href, content)
    const advice = isGone
      ? tHtml('<a>View their changes</a>, or save again to add yours as a new one.', { a })
      : tHtml('<a>View their changes</a>, or save again to overwrite them.', { a })
    const message = html`${t('Not saved.')} ${this.#describeConflict(edit)} ${advice}`
    // Prefill fields from the path's parameters. This matters if somebody has deleted the record: the form
    // for a new record is shown then, and its id field would otherwise be empty.
    const typed = {
      ...edit.context.req.param(),
      ...submitted,
      revision: String(this.#getCurrent(edit).revision ?? ''),
    }
    return { ...(await this.render(edit, { typed, message: alert(message) })), status: 412 }
  }

  #describeConflict(edit: Edit<Stored>): string {
    const noun = t(this.#form.noun)
    const isSetting = this.#form.route.addPath === undefined
    if (this.#isGone(edit))
      return isSetting
        ? t('Someone else changed or deleted the {noun} while you were editing.', { noun })
        : t('Someone else changed or deleted this {noun} while you were editing.', { noun })
    return isSetting
      ? t('Someone else changed the {noun} while you were editing.', { noun })
      : t('Someone else changed this {noun} while you were editing.', { noun })
  }

  #isAdding({ context }: AdminVisit): boolean {
    return this.#form.route.path
      .matchAll(parameter)
      .some(([, name]) => context.req.param(name!) === undefined)
  }

  #isGone(edit: Edit<Stored>): boolean {
    return edit.stored === null && !this.#isAdding(edit)
  }

  async #load(visit: AdminVisit): Promise<Edit<Stored>> {
    return { ...visit, stored: (this.#isAdding(visit) ? null : await this.#form.load(visit)) as Stored }
  }

  #getCurrent(edit: Edit<Stored>): Loaded {
    return edit.stored ?? this.#form.initial?.(edit) ?? { value: {} }
  }

  #doneHref(visit: AdminVisit, done: 'saved' | 'deleted'): string {
    const { path, listPath = path, donePath = `${listPath}?done=${done}` } = this.#form.route
    return fillPath(donePath, visit)
  }
}

/** Returns the usual paths of records: `LIST/new` and `LIST/:KEY`. */
export function toRecordPaths(listPath: string, key: string): Paths {
  return { listPath, addPath: `${listPath}/new`, path: `${listPath}/:${key}` }
}

/** Returns the routes that show and save a form, and those that add and delete a record. */
export function editPages<Stored extends Loaded | null, Of extends InputsFor<ValueIn<Stored>>, Result>(
  form: Definition<Stored, Of, Result> & { readonly route: Access },
): Page[] {
  const editor = new Editor(form)
  const { write, path, isSensitive = false } = form.route
  const remove = adminPage(write).post(`${path}/delete`, { isSensitive }, editor.remove)
  return [...editor.routes(form.route), ...(form.remove === undefined ? [] : [remove])]
}

/** Like `editPages`, for a form that has an input for each field of a setting, and replaces its value. */
export function settingPages<
  Value extends object,
  Of extends Inputs & { readonly [key in keyof Value]: InputFor<Value[key]> },
>(
  setting: Setting<Value>,
  form: Omit<Definition<SettingValue<Value>, Of, number>, 'load' | 'save'> & { readonly route: Access },
): Page[] {
  return editPages({
    ...form,
    load: ({ shop }) => shop.node.settings.read(setting),
    save: (values, { shop, revision }) => shop.node.settings.write(setting, values as Value, revision),
  })
}
