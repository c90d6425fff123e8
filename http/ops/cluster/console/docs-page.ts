import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, strongText, table, textLink } from '#http/core/ui/components.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'

type Schema = { readonly $ref?: string; readonly type?: string | string[] }
type Content = Readonly<Record<string, { readonly schema?: Schema }>>
type Operation = {
  readonly summary?: string
  readonly tags?: readonly string[]
  readonly security?: readonly Readonly<Record<string, readonly string[]>>[]
  readonly parameters?: readonly {
    readonly name: string
    readonly in: string
    readonly required?: boolean
    readonly schema?: Schema
    readonly description?: string
  }[]
  readonly requestBody?: { readonly content?: Content }
  readonly responses: Readonly<Record<string, { description: string; content?: Content }>>
}
type Document = {
  readonly info?: { readonly description?: string; readonly version?: string }
  readonly paths?: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> }
}

/** Renders text in backticks as code, the only markup in the OpenAPI descriptions. */
function codeHtml(text: string): (Html | string)[] {
  return text.split('`').map((part, index) => (index % 2 === 0 ? part : html`<code>${part}</code>`))
}

function schemaLink(schema: Schema | undefined): Html | string {
  const name = schema?.$ref?.split('/').at(-1)
  if (name !== undefined) return textLink(`#schema-${name}`, name)
  return schema?.type === undefined ? '' : String(schema.type)
}

function contentHtml(content: Content = {}): Html {
  return html`${Object.entries(content).map(
    ([media, { schema }]) => html`<span><code>${media}</code> ${schemaLink(schema)}</span> `,
  )}`
}

/** Describes the accepted credentials, such as "session or an API key with the role operator or catalog". */
function describeSecurity({ security = [] }: Operation): string {
  const schemes = security.flatMap((entry) => Object.entries(entry))
  const accepted = schemes.filter(([, roles]) => roles.length === 0).map(([name]) => name)
  const roles = schemes.flatMap(([, allowed]) => allowed)
  if (roles.length > 0) accepted.push(`an API key with the role ${roles.join(' or ')}`)
  return accepted.join(' or ')
}

function operationHtml(path: string, method: string, operation: Operation): Html {
  const needs = describeSecurity(operation)
  const responses = Object.entries(operation.responses).map(([status, { description, content }]) => [
    status,
    html`${codeHtml(description)}`,
    contentHtml(content),
  ])
  const { summary = '', parameters = [], requestBody } = operation
  return html`<details class="operation">
    <summary class="breakable">
      <span class="method ${method}">${method.toUpperCase()}</span>
      <code>${path}</code> ${codeHtml(summary)}
    </summary>
    ${needs !== '' && paragraph(`Requires: ${needs}`)}
    ${parameters.map(
      (parameter) =>
        html`<p>
          <code>${parameter.name}</code>
          <small>${parameter.in}${parameter.required && ', required'}</small>
          ${schemaLink(parameter.schema)} ${codeHtml(parameter.description ?? '')}
        </p>`,
    )}
    ${requestBody && html`<p>Body: ${contentHtml(requestBody.content)}</p>`}
    ${table('striped', [], responses)}
  </details>`
}

/** Returns the resource that a path belongs to, such as `orders` for `/api/admin/orders/{id}`. */
function toResource(path: string): string {
  return path.replace(/^(\/api)?(\/admin)?\//, '').split('/')[0]!
}

/**
 * Renders an example of an authenticated call. A port that serves only shoppers names no path of the admin.
 */
function firstCallHtml({ adminUrl, shopUrl }: AppContext, { paths = {} }: Document): Html {
  const [credential, url] =
    '/api/admin/orders' in paths
      ? [html`an ${textLink('/admin/keys', 'API key')}`, `${adminUrl}/api/admin/orders`]
      : [html`the token from <code>POST /api/guests</code>`, `${shopUrl}/api/cart`]
  return html`<p>For a first call, send ${credential} as a bearer token:</p>
    <pre><code>curl -H "Authorization: Bearer $TOKEN" ${url}</code></pre>`
}

/** Renders the OpenAPI document as an API reference that needs no scripts. */
export function docsView(shop: AppContext): View {
  const document: Document = shop.openApiDocument()
  const operations = Object.entries(document.paths ?? {}).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  )
  const byTag = Map.groupBy(operations, ({ operation }) => operation.tags?.[0] ?? 'other')
  const chapters = [...byTag].map(([tag, list]) => ({
    tag,
    resources: [...Map.groupBy(list, ({ path }) => toResource(path))].sort(([one], [other]) =>
      one.localeCompare(other, 'en'),
    ),
  }))
  const body = html`<h1>API reference</h1>
    ${paragraph(codeHtml(document.info?.description ?? ''))} ${firstCallHtml(shop, document)}
    <p>
      ${textLink('/openapi.json', 'OpenAPI 3.1 document')} · ${textLink('/problems', 'problems')} · version
      ${document.info?.version}
    </p>
    <nav class="contents" aria-label="Contents">
      ${chapters.map(
        ({ tag, resources }) =>
          html`<p class="chips">
            ${strongText(textLink(`#${tag}`, tag))}
            ${resources.map(([resource]) => textLink(`#${tag}-${resource}`, resource))}
          </p>`,
      )}
      ${strongText(textLink('#schemas', 'Schemas'))}
    </nav>
    ${chapters.map(
      ({ tag, resources }) =>
        html`<h2 id="${tag}">${tag}</h2>
          ${resources.map(
            ([resource, list]) =>
              html`<h3 id="${tag}-${resource}">${resource}</h3>
                ${list.map(({ path, method, operation }) => operationHtml(path, method, operation))}`,
          )}`,
    )}
    <h2 id="schemas">Schemas</h2>
    ${Object.entries(document.components?.schemas ?? {}).map(
      ([name, schema]) =>
        html`<details id="schema-${name}">
          <summary>${name}</summary>
          <pre><code>${JSON.stringify(schema, null, 2)}</code></pre>
        </details>`,
    )}`
  return { title: 'API reference', body }
}
