import { html } from 'hono/html'
import { itemList } from '../../../../core/ui/components.ts'
import { datalist, disclosure } from '../../../../core/ui/forms/fields.ts'
import type { Html } from '../../../../core/ui/layouts/layout.ts'
import { optionsMax, toOptionDraft, type OptionDraft } from './draft.ts'
import { stepButton, draftField, type Section } from './inputs.ts'

/** An option with more values than this shows only those of the variants on the page. */
const shownValuesMax = 100

function valuesHtml({ errors, action, rows }: Section, { name, values }: OptionDraft, column: number): Html {
  const target = `${action}#options`
  const onPage = new Set(rows.map(([, variant]) => variant.values[column]))
  const shown = [...values.entries()].filter(
    ([, { value, text }]) => values.length <= shownValuesMax || onPage.has(value) || text !== value,
  )
  const items = shown.map(([index, { value, text }]) => {
    const path = `${column}.${index}`
    return [
      draftField(errors, `choice.${path}`, `${name} value ${index + 1}`, text),
      index === 0 ? '' : stepButton(target, `up.${path}`, '←', `Move ${value} forward`),
      stepButton(target, `remove.${path}`, '×', `Remove ${value} and its variants`),
    ]
  })
  const known = shown.map(([, { value }]) => value)
  const partial = `Showing the ${shown.length} of ${values.length} values that this page uses.`
  const note = shown.length < values.length ? html`<small>${partial}</small>` : ''
  return html`${itemList(items, 'option-values plain-list')} ${note} ${datalist(`known-${column}`, known)}`
}

function optionHtml(section: Section, option: OptionDraft, column: number): Html {
  const { errors, action, draft } = section
  const { name, values, added } = option
  const target = `${action}#options`
  const isSpare = column === draft.options.length
  const [nameExample, valuesExample] = column === 0 ? ['Size', 'S, M, L'] : ['Color', 'Red, Blue']
  const example = (text: string) => ({ placeholder: isSpare ? `e.g. ${text}` : '' })
  const buttons = [
    column === 0 ? '' : stepButton(target, `up.${column}`, '↑', `Move ${name} up`),
    stepButton(target, `remove.${column}`, '×', `Remove the option ${name}`),
  ]
  return html`<fieldset class="option-edit" aria-label="${isSpare ? 'New option' : `Option ${column + 1}`}">
    ${draftField(errors, `option.${column}`, 'Option name', name, example(nameExample))}
    ${draftField(errors, `values.${column}`, values.length === 0 ? 'Values, separated by commas' : 'Add values', added, example(valuesExample))}
    <div class="option-tools">${isSpare ? '' : buttons}</div>
    ${values.length === 0 ? '' : valuesHtml(section, option, column)}
  </fieldset>`
}

/** Renders the options, each with an input per value, and the inputs of a new option. */
export function optionsSection(section: Section): Html {
  const { options } = section.draft
  const spare = optionHtml(section, toOptionDraft('', []), options.length)
  const hasOptions = options.length > 0
  const another = hasOptions ? disclosure('Add another option', spare) : spare
  const help = hasOptions
    ? 'Edit a name or a value to rename it. Its variants keep their prices and stay in shoppers’ carts.'
    : 'Add options if the product comes in several sizes or colors.'
  return html`<section class="box" id="options">
    <h2>Options</h2>
    <p><small>${help}</small></p>
    ${options.map((option, column) => optionHtml(section, option, column))}
    ${options.length < optionsMax ? another : ''}
    <div class="buttons toolbar">
      ${stepButton(`${section.action}#variants`, 'update', 'Update variants')}
    </div>
  </section>`
}
