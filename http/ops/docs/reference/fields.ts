/** Renders schemas as nested lists of fields, each with its type, values and limits. */

import { html } from 'hono/html'
import { itemList, paragraph, smallText } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { toShape, type ApiDocument, type Schema, type Shape } from './document.ts'

/** A named value: a field of an object, a parameter or a header. */
export type Field = { readonly name: string; readonly schema: Schema; readonly isRequired: boolean }

/** Renders text in backticks as code, the only markup in the OpenAPI descriptions. */
export function codeHtml(text: string): (Html | string)[] {
  return text.split('`').map((part, index) => (index % 2 === 0 ? part : html`<code>${part}</code>`))
}

function describeRange(min: number | undefined, max: number | undefined, unit = ''): string[] {
  const [from, to] = [min, max].map((bound) => bound?.toLocaleString('en'))
  const units = (max ?? min) === 1 ? unit.replace(/s$/, '') : unit
  if (from === undefined) return to === undefined ? [] : [`At most ${to}${units}`]
  if (to === undefined) return [`At least ${from}${units}`]
  return [from === to ? `Exactly ${to}${units}` : `From ${from} to ${to}${units}`]
}

/** Returns a sentence for each of a shape's own limits. */
function listLimits(shape: Shape): string[] {
  const quote = (value: unknown): string => `\`${JSON.stringify(value)}\``
  const values = shape.enum?.filter((value) => value !== null).map(quote)
  return [
    ...describeRange(shape.minimum, shape.maximum),
    ...describeRange(shape.minLength, shape.maxLength, ' characters'),
    ...describeRange(shape.minItems, shape.maxItems, ' items'),
    shape.exclusiveMinimum !== undefined && `Above ${shape.exclusiveMinimum}`,
    shape.exclusiveMaximum !== undefined && `Below ${shape.exclusiveMaximum}`,
    values !== undefined && `${values.length === 1 ? 'Always' : 'One of'} ${values.join(', ')}`,
    shape.format !== undefined && `Format: \`${shape.format}\``,
    shape.pattern !== undefined && `Pattern: \`${shape.pattern}\``,
    shape.default !== undefined && `Default: ${quote(shape.default)}`,
    shape.example !== undefined && `Example: ${quote(shape.example)}`,
  ].filter((limit) => limit !== false)
}

/** Renders the fields of one document. Lists that are nested deeper than `openDepth` begin collapsed. */
export class FieldRenderer {
  readonly #document: ApiDocument
  readonly #openDepth: number

  constructor(document: ApiDocument, openDepth: number) {
    this.#document = document
    this.#openDepth = openDepth
  }

  /** Renders a list of fields. */
  fields(fields: readonly Field[], depth = 0): Html {
    const items = fields.map(({ name, schema, isRequired }) =>
      this.#item(html`<code class="field-name">${name}</code>`, this.#toShape(schema), depth, isRequired),
    )
    return itemList(items, 'api-fields plain-list')
  }

  /** Renders the schema of a body. */
  body(schema: Schema): Html {
    const shape = this.#toShape(schema)
    return html`${this.#notes(shape)} ${this.#members(shape, 0)?.list}`
  }

  #toShape(schema: Schema): Shape {
    return toShape(this.#document, schema)
  }

  /** Returns the shape of an array's items or of a map's values. */
  #findElement({ items, additionalProperties }: Shape): Shape | null {
    const element = items ?? (typeof additionalProperties === 'object' ? additionalProperties : null)
    return element && this.#toShape(element)
  }

  #describeType(shape: Shape): string {
    const element = this.#findElement(shape)
    const names = shape.types.map((type) => {
      if (type === 'array') return `array of ${element === null ? 'any' : this.#describeType(element)}`
      if (type !== 'object') return type
      return shape.name ?? (element === null ? type : `map of ${this.#describeType(element)}`)
    })
    return names.join(' or ') || 'any'
  }

  /** Renders the description and the limits of a shape, and those of its elements. */
  #notes(shape: Shape, lead = ''): Html {
    const element = this.#findElement(shape)
    const limits = listLimits(shape)
    return html`${shape.description && paragraph(codeHtml(lead + shape.description))}
    ${limits.length > 0 && paragraph(codeHtml(lead + limits.join(' · ')), 'muted')}
    ${element && this.#notes(element, 'Each: ')}`
  }

  /** Renders what a shape consists of: its alternatives, its fields, or those of its elements. */
  #members(shape: Shape, depth: number): { readonly label: string; readonly list: Html } | null {
    const { choices = [], properties = {}, required = [] } = shape
    const fields = Object.entries(properties).map(([name, schema]) => ({
      name,
      schema,
      isRequired: required.includes(name),
    }))
    if (choices.length > 0) {
      const items = choices.map((choice, index) =>
        this.#item(html`<strong>${index === 0 ? 'Either' : 'Or'}</strong>`, choice, depth, false),
      )
      const list = html`${fields.length > 0 && this.fields(fields, depth)}${itemList(items, 'api-fields plain-list')}`
      return { label: `${choices.length} alternatives`, list }
    }
    if (fields.length > 0)
      return {
        label: fields.length === 1 ? '1 field' : `${fields.length} fields`,
        list: this.fields(fields, depth),
      }
    const element = this.#findElement(shape)
    return element && this.#members(element, depth)
  }

  #item(head: Html, shape: Shape, depth: number, isRequired: boolean): Html {
    const members = this.#members(shape, depth + 1)
    const nested =
      members &&
      html`<details ${depth < this.#openDepth && 'open'}>
        <summary>${members.label}</summary>
        ${members.list}
      </details>`
    return html`${head} ${smallText(this.#describeType(shape), 'muted')}
    ${isRequired && smallText('required', 'field-required')} ${this.#notes(shape)} ${nested}`
  }
}
