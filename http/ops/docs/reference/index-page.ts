/** The first page of the API reference, which lists the operations. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { itemList, paragraph, strongText, textLink } from '#http/core/ui/components.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { manualLink } from '#http/core/ui/manual-links.ts'
import { listOperations, type ApiDocument, type Operation } from './document.ts'
import { codeHtml } from './fields.ts'

/** Renders an operation's method and path. */
export function routeHtml({ method, path }: Operation): Html {
  return html`<span class="method ${method.toLowerCase()}">${method}</span> ${path}`
}

/** Returns the resource that a path belongs to, such as `orders` for `/api/admin/orders/{id}`. */
function toResource(path: string): string {
  return path.replace(/^(\/api)?(\/admin)?\//, '').split('/')[0]!
}

/**
 * Renders an example of an authenticated call. A port that serves only shoppers names no path of the admin.
 */
function firstCallHtml({ adminUrl, shopUrl }: AppContext, { paths }: ApiDocument): Html {
  const [credential, url] =
    '/api/admin/orders' in paths
      ? [html`an ${textLink('/admin/keys', 'API key')}`, `${adminUrl}/api/admin/orders`]
      : [html`the token from <code>POST /api/guests</code>`, `${shopUrl}/api/cart`]
  return html`<p>For a first call, send ${credential} as a bearer token:</p>
    <pre><code>curl -H "Authorization: Bearer $TOKEN" ${url}</code></pre>`
}

/** Returns the id of the heading under which the list has an operation. */
export function toSectionId({ tags, path }: Operation): string {
  return `${tags[0]}-${toResource(path)}`
}

function operationHtml(operation: Operation): Html {
  return html`${textLink(`/docs?operation=${operation.operationId}`, routeHtml(operation))}
    <span class="muted">${codeHtml(operation.summary)}</span>`
}

/** Renders the list of operations, by tag and resource. */
export function indexView(shop: AppContext): View {
  const document = shop.openApiDocument() as ApiDocument
  const byTag = Map.groupBy(listOperations(document), ({ tags }) => tags[0]!)
  const chapters = [...byTag].map(([tag, list]) => ({
    tag,
    resources: [...Map.groupBy(list, ({ path }) => toResource(path))].sort(([one], [other]) =>
      one.localeCompare(other, 'en'),
    ),
  }))
  const names = Object.keys(document.components.schemas).sort()
  const guides = shop.audience === 'everybody' && html`${manualLink('extending/README.md', 'Guides')} · `
  const body = html`<h1>API reference</h1>
    ${paragraph(codeHtml(document.info.description))} ${firstCallHtml(shop, document)}
    <p>
      ${guides}${textLink('/openapi.json', 'OpenAPI 3.1 document')} · ${textLink('/problems', 'problems')} ·
      version ${document.info.version}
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
              html`<h3 id="${toSectionId(list[0]!)}">${resource}</h3>
                ${itemList(list.map(operationHtml), 'api-operations plain-list breakable')}`,
          )}`,
    )}
    <h2 id="schemas">Schemas</h2>
    <p class="chips">${names.map((name) => textLink(`/docs?schema=${name}`, name))}</p>`
  return { title: 'API reference', body }
}
