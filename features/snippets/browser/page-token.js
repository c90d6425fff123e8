/** Adds the page token to the requests of the admin's scripts. See `isolation.ts`. */
{
  const { dataset } = /** @type {HTMLScriptElement & WithData<'token'>} */ (document.currentScript)
  /** @type {[name: string, value: string]} */
  const header = ['Souk-Page-Token', dataset.token]
  /** @param {string | URL} url */
  const isOwn = (url) => new URL(url, location.href).origin === location.origin

  // Send this page's token to the tab that opened it. When staff log in again in a new tab, the old tab gets
  // the new token and can still submit its unsaved forms. This reveals nothing, because `opener` is set only
  // for a page that can already read this one.
  opener?.postMessage({ pageToken: header[1] }, location.origin)
  addEventListener('message', ({ origin, data }) => {
    if (origin !== location.origin || typeof data?.pageToken !== 'string') return
    for (const name of ['action', 'formaction'])
      for (const element of document.querySelectorAll(`[${name}*="${header[1]}"]`))
        element.setAttribute(name, `${element.getAttribute(name)}`.replace(header[1], data.pageToken))
    header[1] = data.pageToken
  })

  const send = fetch
  globalThis.fetch = (resource, options = {}) => {
    const isRequest = resource instanceof Request
    const headers = new Headers(options.headers ?? (isRequest ? resource.headers : {}))
    if (isOwn(isRequest ? resource.url : resource)) headers.set(...header)
    return send(resource, { ...options, headers })
  }

  globalThis.XMLHttpRequest = class extends XMLHttpRequest {
    /**
     * @param {string} method
     * @param {string | URL} url
     * @param {[isAsync?: boolean, user?: string | null, password?: string | null]} others
     * @override
     */
    open(method, url, ...others) {
      super.open(method, url, .../** @type {[boolean]} */ (others))
      if (isOwn(url)) this.setRequestHeader(...header)
    }
  }
}
