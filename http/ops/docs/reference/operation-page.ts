/** The pages of one operation and of one named schema in the API reference. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, table, textLink } from '#http/core/ui/components.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { notFound } from '#util/errors.ts'
import { listOperations, type ApiDocument, type Content, type Operation, type Outcome } from './document.ts'
import { createExample } from './examples.ts'
import { codeHtml, FieldRenderer } from './fields.ts'
import { routeHtml, toSectionId } from './index-page.ts'

const parameterHeadings = { path: 'Path parameters', query: 'Query parameters', header: 'Request headers' }
const alternatives = new Intl.ListFormat('en', { type: 'disjunction' })
const isJson = (type: string): boolean => /[/+]json$/.test(type)

/** Describes the accepted credentials, such as "session or an API key with the role operator or catalog". */
function describeSecurity({ security }: Operation): string {
  const schemes = security.flatMap((entry) => Object.entries(entry))
  const accepted = schemes.filter(([, roles]) => roles.length === 0).map(([name]) => name)
  const roles = schemes.flatMap(([, allowed]) => allowed)
  if (roles.length > 0) accepted.push(`an API key with the role ${alternatives.format(roles)}`)
  return accepted.length === 0 ? 'Needs no credentials.' : `Requires: ${accepted.join(' or ')}.`
}

function codeBlock(text: string): Html {
  return html`<pre tabindex="0"><code>${text}</code></pre>`
}

/** Returns a call with curl. The shop's URL, the token and the path's parameters are variables of the shell. */
function toCurlCommand(document: ApiDocument, operation: Operation): string {
  const { method, path, parameters, security, requestBody } = operation
  const listRequired = (place: string): [string, string][] =>
    parameters
      .filter((parameter) => parameter.in === place && parameter.required)
      .map(({ name, schema = {} }) => [name, String(createExample(document, schema, name))])
  const query = new URLSearchParams(listRequired('query')).toString()
  const url = path.replace(/\{(\w+)\}/g, (_, name: string) => `$${name.toUpperCase()}`)
  const lines = [`curl ${method === 'GET' ? '' : `-X ${method} `}"$SHOP${url}${query && `?${query}`}"`]
  if (security.length > 0) lines.push('-H "Authorization: Bearer $TOKEN"')
  for (const [name, value] of listRequired('header')) lines.push(`-H "${name}: ${value}"`)
  const bodies = Object.entries(requestBody?.content ?? {})
  const [type, { schema = {} } = {}] = bodies.find(([type]) => isJson(type)) ?? bodies[0] ?? []
  if (type !== undefined) {
    const json = JSON.stringify(createExample(document, schema), null, 2)
      .replaceAll("'", `'\\''`)
      .replaceAll('\n', '\n  ')
    lines.push(`-H "Content-Type: ${type}"`, isJson(type) ? `-d '${json}'` : '--data-binary @FILE')
  }
  return lines.join(' \\\n  ')
}

/** Renders the media types of a body and its fields. Types that share a schema are shown together. */
function contentHtml(renderer: FieldRenderer, content: Content): Html[] {
  const groups = Map.groupBy(Object.keys(content), (type) => JSON.stringify(content[type]))
  return Array.from(
    groups.values(),
    (types) =>
      html`${paragraph(codeHtml(types.map((type) => `\`${type}\``).join(' or ')))}
      ${renderer.body(content[types[0]!]!.schema ?? {})}`,
  )
}

function requestHtml(document: ApiDocument, { parameters, requestBody }: Operation): Html {
  const renderer = new FieldRenderer(document, 2)
  const lists = Object.entries(parameterHeadings).map(([place, heading]) => {
    const fields = parameters
      .filter((parameter) => parameter.in === place)
      .map(({ name, schema = {}, required = false }) => ({ name, schema, isRequired: required }))
    return (
      fields.length > 0 &&
      html`<h2>${heading}</h2>
        ${renderer.fields(fields)}`
    )
  })
  const body =
    requestBody &&
    html`<h2>${requestBody.required ? 'Body' : 'Optional body'}</h2>
      ${contentHtml(renderer, requestBody.content)}`
  return html`${lists} ${body}`
}

function successHtml(document: ApiDocument, status: string, outcome: Outcome, summary: string): Html {
  const { description, content = {}, headers = {} } = outcome
  const renderer = new FieldRenderer(document, 0)
  const schema = content['application/json']?.schema
  const fields = Object.entries(headers).map(([name, { schema = {}, required = false }]) => ({
    name,
    schema,
    isRequired: required,
  }))
  return html`<h2>Response ${status}</h2>
    ${description !== summary && paragraph(codeHtml(description))} ${contentHtml(renderer, content)}
    <details>
      <summary>Headers</summary>
      ${renderer.fields(fields)}
    </details>
    ${
      schema &&
      html`<h3>Example</h3>
        ${codeBlock(JSON.stringify(createExample(document, schema), null, 2))}`
    }`
}

/** Renders the errors. Their descriptions have the form `name: Title; name: Title`. */
function errorsHtml(failures: readonly [string, Outcome][]): Html {
  const rows = failures.flatMap(([status, { description }]) =>
    description.split(/; (?=[a-z-]+: )/).map((problem) => {
      const [name = '', ...title] = problem.split(': ')
      return [status, textLink(`/problems/${name}`, name), title.join(': ')]
    }),
  )
  return html`<h2>Errors</h2>
    ${table('striped', ['Status', 'Problem', 'Meaning'], rows)}
    <p>The body of each error is a ${textLink('/docs?schema=Problem', 'Problem')}.</p>`
}

/**
 * Renders an operation with all fields of its request and its responses.
 * @throws `not-found`
 */
export function operationView(shop: AppContext, id: string): View {
  const document = shop.openApiDocument() as ApiDocument
  const operation = listOperations(document).find(({ operationId }) => operationId === id)
  if (operation === undefined) throw notFound('there is no such page')
  const { successes = [], failures = [] } = Object.groupBy(
    Object.entries(operation.responses),
    ([, { content = {} }]) => ('application/problem+json' in content ? 'failures' : 'successes'),
  )
  const body = html`<div class="api-operation">
    <p class="breadcrumbs">${textLink(`/docs#${toSectionId(operation)}`, 'API reference')}</p>
    <h1>${routeHtml(operation)}</h1>
    ${paragraph(codeHtml(operation.summary))} ${paragraph(describeSecurity(operation), 'muted')}
    <h2>Example</h2>
    ${codeBlock(toCurlCommand(document, operation))}
    ${paragraph('The examples leave out most optional fields. Replace the words in capitals.', 'muted')}
    ${requestHtml(document, operation)}
    ${successes.map(([status, outcome]) => successHtml(document, status, outcome, operation.summary))}
    ${errorsHtml(failures)}
  </div>`
  return { title: `${operation.method} ${operation.path}`, body }
}

/**
 * Renders the fields of one of the document's named schemas, such as `Problem`.
 * @throws `not-found`
 */
export function schemaView(shop: AppContext, name: string): View {
  const document = shop.openApiDocument() as ApiDocument
  const { schemas } = document.components
  if (!Object.hasOwn(schemas, name)) throw notFound('there is no such page')
  const body = html`<div class="api-operation">
    <p class="breadcrumbs">${textLink('/docs#schemas', 'API reference')}</p>
    <h1>${name}</h1>
    ${new FieldRenderer(document, 0).body(schemas[name]!)}
  </div>`
  return { title: name, body }
}
