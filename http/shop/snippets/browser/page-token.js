/** Adds the page token to the requests of the admin's scripts. See `isolation.ts`. */
{
  const header = ['Souk-Page-Token', document.currentScript.dataset.token]
  const isOwn = (url) => new URL(url, location.href).origin === location.origin

  const send = fetch
  globalThis.fetch = (resource, options = {}) => {
    const headers = new Headers(options.headers ?? resource.headers)
    if (isOwn(resource.url ?? resource)) headers.set(...header)
    return send(resource, { ...options, headers })
  }

  globalThis.XMLHttpRequest = class extends XMLHttpRequest {
    open(method, url, ...others) {
      super.open(method, url, ...others)
      if (isOwn(url)) this.setRequestHeader(...header)
    }
  }
}
