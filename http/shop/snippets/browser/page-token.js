/** Adds the page token to the requests of the admin's scripts. See `isolation.ts`. */
{
  const { dataset } = /** @type {HTMLScriptElement & WithData<'token'>} */ (document.currentScript)
  /** @type {[name: string, value: string]} */
  const header = ['Souk-Page-Token', dataset.token]
  /** @param {string | URL} url */
  const isOwn = (url) => new URL(url, location.href).origin === location.origin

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
