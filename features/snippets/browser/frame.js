/**
 * Runs the order confirmation page's snippets inside a sandboxed iframe. The sandbox has no access to cookies
 * or storage, so this script gives trackers in-memory replacements.
 */
{
  /** @type {{ snippets: Snippets.Snippet[] }} */
  const { snippets } = JSON.parse(
    /** @type {HTMLElement} */ (document.getElementById('snippet-data')).textContent,
  )
  /** @type {Snippets.Runtime | null} */
  let runtime = null
  let isPurchaseSent = false

  /**
   * Replaces `document.cookie`, `localStorage` and `sessionStorage` with in-memory versions. The cookies
   * start as a copy of the parent page's, so that trackers recognize the visitor. Nothing that they write
   * here is persisted.
   * @param {string[]} cookies
   */
  const provideStorage = (cookies) => {
    const jar = new Map()
    /** @param {string} cookie */
    const set = (cookie) => {
      const [, name, value] = /^\s*([^=;]+)=([^;]*)/.exec(cookie) ?? []
      const [, expires = ''] = /;\s*expires=([^;]+)/i.exec(cookie) ?? []
      if (Date.parse(expires) < Date.now() || /;\s*max-age=(0|-)/i.test(cookie)) jar.delete(name)
      else if (name !== undefined) jar.set(name, value)
    }
    for (const cookie of cookies) set(cookie)
    Object.defineProperty(document, 'cookie', {
      get: () => [...jar].map((pair) => pair.join('=')).join('; '),
      set,
    })
    for (const name of ['localStorage', 'sessionStorage']) {
      const items = new Map()
      /** @type {Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>} */
      const value = {
        getItem: (key) => items.get(key) ?? null,
        setItem: (key, item) => void items.set(key, String(item)),
        removeItem: (key) => void items.delete(key),
      }
      Object.defineProperty(globalThis, name, { value })
    }
  }

  addEventListener('message', (/** @type {MessageEvent<Snippets.FrameMessage>} */ { source, data }) => {
    if (source !== parent) return
    if (runtime === null) {
      provideStorage(data.cookies)
      Object.assign(document.documentElement.style, data.style)
      runtime = souk.startRuntime({ ...data, snippets }, (name) =>
        name === 'head' ? document.head : document.body,
      )
    }
    if (data.event !== null && !isPurchaseSent) runtime.emit(data.event)
    isPurchaseSent ||= data.event !== null
    void runtime.run(data.granted)
  })

  Object.assign(document.body.style, { margin: 0, display: 'flow-root' })
  const report = () => parent.postMessage({ height: document.body.offsetHeight }, '*')
  // Report the frame's height to the parent page on DOM changes as well as on resizes. The browser does not
  // render an off-screen frame, so `ResizeObserver` alone would not fire.
  new MutationObserver(report).observe(document.body, { childList: true, subtree: true })
  new ResizeObserver(report).observe(document.body)
  report()
}
