/** A typed input renders its controls, formats a value as their text, and parses that text back. */

import { ascending } from '#util/comparators.ts'
import { type Content, type Errors, type FormState, type FormValues, hasErrors } from './fields.ts'

/** The result of parsing text that is not a valid value. */
export class Invalid {
  /** The error messages by control name. The key '' refers to the input that is being parsed. */
  readonly errors: Errors

  constructor(errors: Errors | string) {
    this.errors = typeof errors === 'string' ? { '': errors } : errors
  }
}

type RenderState = FormState & { readonly isOptional?: boolean }

type Definition<Value> = {
  /** The name of the control, if it differs from the input's key. */
  readonly name?: string | undefined
  /** The inputs that a group consists of. Errors are shown at those inputs. */
  readonly parts?: Inputs
  /** Matches the paths of additional server-side field errors to show at this input. */
  readonly errorPath?: RegExp | undefined
  format(value: Value, name: string): FormValues
  parse(typed: FormValues, name: string): Value | Invalid
  render(form: RenderState, name: string): Content
  /** Turns an attached file into text for `parse`. A SoukError becomes the input's error. */
  upload?(file: File): Promise<FormValues>
}

/** The controls that edit one value. `createInputs` has the usual types. */
export class Input<Value> {
  readonly definition: Definition<Value>

  constructor(definition: Definition<Value>) {
    this.definition = definition
  }

  /**
   * Returns an input that may be left empty, and then has the value null. A group is empty if all of its
   * parts are.
   */
  optional(): Input<Value | null> {
    return this.default(null)
  }

  /** Returns a copy in which `changes` replace parts of the definition, such as `render`. */
  with(changes: Partial<Definition<Value>>): Input<Value> {
    return new Input({ ...this.definition, ...changes })
  }

  /** Returns an input that may be left empty, and then has the value `fallback`. */
  default<const Fallback>(fallback: Fallback): Input<Value | Fallback> {
    return this.#skipIf((typed, name) => isEmpty(this, typed, name), fallback, {})
  }

  /**
   * Returns an input that is parsed only if `applies` returns true, and is otherwise null. Its control is not
   * marked `required`, so CSS may hide it.
   */
  onlyIf(applies: (typed: FormValues) => boolean): Input<Value | null> {
    return this.#skipIf((typed) => !applies(typed), null, { optional: '' })
  }

  /**
   * Returns an input with the same controls but another value type. `parse` and `format` convert between the
   * two types.
   */
  convert<Next>(
    parse: (value: Value, typed: FormValues) => Next | Invalid,
    format: (value: Next) => Partial<Value> | undefined,
  ): Input<Next> {
    const { definition } = this
    return new Input<Next>({
      ...definition,
      format: (next, name) => formatValue(this, format(next), name),
      parse: (typed, name) => {
        const value = definition.parse(typed, name)
        return value instanceof Invalid ? value : parse(value, typed)
      },
    })
  }

  /** Returns an input that checks or normalizes its parsed value. */
  refine<Next extends Partial<Value>>(
    parse: (value: Value, typed: FormValues) => Next | Invalid,
  ): Input<Next> {
    return this.convert(parse, (value) => value)
  }

  #skipIf<Fallback>(
    isSkipped: (typed: FormValues, name: string) => boolean,
    fallback: Fallback,
    state: Partial<FormState>,
  ): Input<Value | Fallback> {
    const { definition } = this
    return new Input<Value | Fallback>({
      ...definition,
      format: (value, name) => formatValue(this, value ?? undefined, name),
      parse: (typed, name) => (isSkipped(typed, name) ? fallback : definition.parse(typed, name)),
      render: (form, name) => definition.render({ ...form, ...state, isOptional: true }, name),
    })
  }
}

/** Any input whose parsed values are of type `Value`. */
export type InputFor<Value> = { readonly definition: Definition<Value> }
/** Inputs by the field that they edit. */
export type Inputs = Readonly<Record<string, InputFor<unknown>>>
/** The parsed values of inputs. */
export type InputValues<Of extends Inputs> = {
  -readonly [key in keyof Of]: Exclude<ReturnType<Of[key]['definition']['parse']>, Invalid>
}
/** The rendered controls of inputs. */
export type InputFields<Of extends Inputs> = { readonly [key in keyof Of]: Content }

/** Lists inputs with their keys and the names of their controls. */
export function listInputs(inputs: Inputs) {
  return Object.entries(inputs).map(([key, input]) => ({ key, input, name: input.definition.name ?? key }))
}

function isEmpty({ definition: { parts } }: InputFor<unknown>, typed: FormValues, name: string): boolean {
  if (parts === undefined) return (typed[name] ?? '').trim() === ''
  return listInputs(parts).every((part) => isEmpty(part.input, typed, part.name))
}

function formatValue({ definition }: InputFor<unknown>, value: unknown, name: string): FormValues {
  return value === undefined ? {} : definition.format(value, name)
}

/** Returns the text of the controls for the fields of `values`. A missing field leaves its controls empty. */
export function formatInputs(inputs: Inputs, values: object): FormValues {
  const texts = listInputs(inputs).map(({ key, input, name }) =>
    formatValue(input, Reflect.get(values, key), name),
  )
  return Object.fromEntries(texts.flatMap((text) => Object.entries(text)))
}

/**
 * Returns the parsed values of a submitted form, or the errors of all its invalid inputs. An input that
 * parses to `undefined` is left out.
 */
export function parseInputs<Of extends Inputs>(inputs: Of, typed: FormValues): InputValues<Of> | Invalid {
  const values: { [key: string]: unknown } = {}
  const errors: { [name: string]: string } = {}
  for (const { key, input, name } of listInputs(inputs)) {
    const value = input.definition.parse(typed, name)
    if (value instanceof Invalid)
      for (const [at, message] of Object.entries(value.errors)) errors[at || name] = message
    else if (value !== undefined) values[key] = value
  }
  return hasErrors(errors) ? new Invalid(errors) : (values as InputValues<Of>)
}

/** Renders each input with its text and its error. */
export function renderInputs<Of extends Inputs>(inputs: Of, form: FormState): InputFields<Of> {
  const fields = listInputs(inputs).map(({ key, input, name }) => [key, input.definition.render(form, name)])
  return Object.fromEntries(fields) as InputFields<Of>
}

/**
 * Returns the name of the control at which to show a field error with this `path`. Segments of `path` that
 * match no input's key are skipped.
 */
export function findControl(inputs: Inputs, path: string): string | undefined {
  const [first] = listInputs(inputs)
    .map(({ key, name, input: { definition } }) => {
      const position = definition.errorPath?.test(path) === true ? 0 : `.${path}.`.indexOf(`.${key}.`)
      return { name, parts: definition.parts, position }
    })
    .filter(({ position }) => position >= 0)
    .sort(ascending(({ position }) => position))
  return first?.parts === undefined ? first?.name : findControl(first.parts, path)
}
