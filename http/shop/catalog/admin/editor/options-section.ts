import { html } from 'hono/html'
import { itemList, paragraph, smallText } from '#http/core/ui/components.ts'
import { anchoredSection, datalist, disclosure } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { optionsMax, toOptionDraft, type OptionDraft } from './draft.ts'
import { stepButton, draftField, stepButtons, type Section } from './inputs.ts'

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
      draftField(errors, `choice.${path}`, t('{name} value {number}', { name, number: index + 1 }), text),
      index === 0 ? '' : stepButton(target, `up.${path}`, t('Move {value} forward', { value }), 'back-tool'),
      stepButton(target, `remove.${path}`, t('Remove {value} and its variants', { value }), 'remove-tool'),
    ]
  })
  const known = shown.map(([, { value }]) => value)
  const partial = t('Showing the {shown} of {total} values that this page uses.', {
    shown: shown.length,
    total: values.length,
  })
  const note = shown.length < values.length && smallText(partial)
  return html`${itemList(items, 'option-values plain-list')} ${note} ${datalist(`known-${column}`, known)}`
}

function optionHtml(section: Section, option: OptionDraft, column: number): Html {
  const { errors, action, draft } = section
  const { name, values, added } = option
  const target = `${action}#options`
  const isSpare = column === draft.options.length
  const [nameExample, valuesExample] =
    column === 0 ? [t('option|Size'), 'S, M, L'] : [t('Color'), t('Red, Blue')]
  const example = (text: string) => ({ placeholder: isSpare ? t('e.g. {example}', { example: text }) : '' })
  const buttons = [
    column > 0 && stepButton(target, `up.${column}`, t('Move {name} up', { name }), 'up-tool'),
    stepButton(target, `remove.${column}`, t('Remove the option {name}', { name }), 'remove-tool'),
  ]
  const valuesLabel = values.length === 0 ? t('Values, separated by commas') : t('Add values')
  return html`<fieldset
    class="option-edit"
    aria-label="${isSpare ? t('New option') : t('Option {number}', { number: column + 1 })}"
  >
    ${draftField(errors, `option.${column}`, t('Option name'), name, example(nameExample))}
    ${draftField(errors, `values.${column}`, valuesLabel, added, example(valuesExample))}
    <div class="option-tools">${!isSpare && buttons}</div>
    ${values.length > 0 && valuesHtml(section, option, column)}
  </fieldset>`
}

/** Renders the options, each with an input per value, and the inputs of a new option. */
export function optionsSection(section: Section): Html {
  const { options } = section.draft
  const spare = optionHtml(section, toOptionDraft('', []), options.length)
  const hasOptions = options.length > 0
  const another = hasOptions ? disclosure(t('Add another option'), spare) : spare
  const help = hasOptions
    ? t('Edit a name or a value to rename it. Its variants keep their prices and stay in shoppers’ carts.')
    : t('Add options if the product comes in several sizes or colors.')
  return anchoredSection(
    'options',
    t('Options'),
    paragraph(smallText(help), 'muted'),
    options.map((option, column) => optionHtml(section, option, column)),
    options.length < optionsMax && another,
    stepButtons(stepButton(`${section.action}#variants`, 'update', t('Update variants'))),
  )
}
