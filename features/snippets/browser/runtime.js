/** Runs snippets and delivers events to them, on a page or in the confirmation's frame. */
// This block keeps the runtime's variables out of the global scope, which the snippets' scripts share.
{
  /**
   * The page's data: its snippets, the purposes that need consent, and its product or order.
   * @type {Omit<Snippets.Data, 'event'>}
   */
  let data
  /**
   * Returns the element into which the snippets of a placement go.
   * @type {Snippets.FindParent}
   */
  let findParent
  const inserted = new Set()
  /** How long to wait for a snippet's external script to load before running the next script anyway. */
  const scriptTimeoutMs = 10_000

  /**
   * The events that have fired so far. Snippets start after the page has loaded, so these are replayed to
   * listeners that they add later.
   * @type {Event[]}
   */
  const past = []
  /**
   * @param {EventTarget} target
   * @param {string[]} names
   */
  const replayMissedEvents = (target, names) => {
    const add = target.addEventListener.bind(target)
    /** @param {string} name */
    const remember = (name) => past.push(new Event(name))
    for (const name of names) {
      if (name === 'load' && document.readyState !== 'complete') add(name, () => remember(name))
      else remember(name)
    }
    /**
     * @param {string} name
     * @param {EventListenerOrEventListenerObject} listener
     * @param {boolean | AddEventListenerOptions} [options]
     */
    target.addEventListener = (name, listener, options) => {
      add(name, listener, options)
      const missed = past
        .filter(({ type }) => type === name)
        .slice(0, /** @type {AddEventListenerOptions | undefined} */ (options)?.once ? 1 : undefined)
      for (const event of missed)
        queue
          .then(() =>
            'handleEvent' in listener ? listener.handleEvent(event) : listener.call(target, event),
          )
          .catch(reportError)
    }
  }

  /** @type {(...command: unknown[]) => void} */
  const gtag = function () {
    // Push the `arguments` object itself, and not an array. Google's tags recognize a command by that type.
    ;(globalThis.dataLayer ??= []).push(arguments)
  }
  const toConsentMode = () => {
    const [analytics, ads] = ['analytics', 'marketing'].map((name) =>
      granted.includes(name) ? 'granted' : 'denied',
    )
    return { analytics_storage: analytics, ad_storage: ads, ad_user_data: ads, ad_personalization: ads }
  }

  /** @type {string[]} */
  let granted = []
  let isStarted = false
  /** @type {Snippets.TrackedEvent[]} */
  const forTagManager = []
  /** @type {Snippets.TrackedEvent[]} */
  const forGtag = []
  const pushEvents = () => {
    if (!isStarted) return
    const layer = (globalThis.dataLayer ??= [])
    const hasTagManager = layer.some((entry) => entry?.event === 'gtm.js')
    if (hasTagManager || granted.length > 0 || data.purposes.length === 0)
      for (const { name, params } of forTagManager.splice(0))
        layer.push({ ecommerce: null }, { event: name, ecommerce: params })
    // Hold back the events for gtag.js until a snippet has sent its `config` command, because gtag.js drops
    // earlier events.
    if (layer.some((entry) => entry?.[0] === 'config'))
      for (const { name, params } of forGtag.splice(0)) gtag('event', name, params)
  }

  /**
   * @param {string} text
   * @param {(value: string | number) => string} encode
   */
  const fillIn = (text, encode = String) =>
    text.replaceAll(
      /\{\{\s*(product|order)\.(\w+)\s*\}\}/g,
      (written, /** @type {'product' | 'order'} */ object, /** @type {string} */ key) =>
        Object.hasOwn(data[object] ?? {}, key) ? encode(data[object]?.[key] ?? '') : written,
    )

  /**
   * Parses a snippet's HTML without loading anything, and fills in placeholders such as `{{ product.title
   * }}`. Values are inserted after parsing, so they can't inject markup or code.
   * @param {string} html
   */
  const parse = (html) => {
    const template = document.createElement('template')
    template.innerHTML = html
    const { content } = template
    for (const element of content.querySelectorAll('noscript, meta:not([itemprop]), base, title:not(svg *)'))
      element.remove()
    /** @type {(DocumentFragment & Partial<Pick<Element, 'attributes' | 'matches'>> | Element)[]} */
    const parents = [content, ...content.querySelectorAll('*')]
    for (const parent of parents) {
      for (const attribute of parent.attributes ?? []) {
        const isCode = /^(src|srcset|srcdoc|href|action|style)$/.test(attribute.name)
        attribute.value = fillIn(attribute.value, isCode ? encodeURIComponent : String)
      }
      if (parent.matches?.('script, style')) continue
      for (const node of parent.childNodes) if (node instanceof Text) node.data = fillIn(node.data)
    }
    return content
  }

  /**
   * Runs a script by replacing its element with a new copy, because a script parsed through `innerHTML` never
   * runs. Resolves when the next script may run.
   * @param {HTMLScriptElement} parsed
   * @returns {Promise<Event | void>}
   */
  const runScript = (parsed) =>
    new Promise((resolve) => {
      const script = document.createElement('script')
      for (const attribute of parsed.attributes) script.setAttributeNode(attribute.cloneNode())
      script.textContent = parsed.textContent
      for (const name of ['load', 'error']) script.addEventListener(name, resolve)
      const isBlocking =
        parsed.matches('[src]:not([async], [nomodule])') && /^$|script|module/.test(script.type)
      parsed.replaceWith(script)
      if (isBlocking) setTimeout(resolve, scriptTimeoutMs)
      else resolve()
    })

  /** @param {Snippets.Snippet} snippet */
  const insert = async ({ html, placement }) => {
    const content = parse(html)
    const scripts = [...content.querySelectorAll('script')]
    /** @param {Element} script */
    const isDeferred = (script) => Number(script.matches('[src][defer], [type=module]'))
    const isVisible = [...content.childNodes].some((node) =>
      node instanceof Text
        ? node.data.trim() !== ''
        : /** @type {Element} */ (node).matches?.(':not(script, style, link)'),
    )
    // Put a `head` snippet with visible content into the footer instead, because content in `<head>` is not
    // displayed.
    findParent(placement === 'head' && isVisible ? 'footer' : placement).append(content)
    for (const script of scripts.sort((one, other) => isDeferred(one) - isDeferred(other)))
      await runScript(script)
  }

  /** @param {string[]} names */
  const insertGranted = async (names) => {
    const due = (data.snippets ?? []).filter(
      (one) => !inserted.has(one) && ['necessary', ...names].includes(one.purpose),
    )
    if (due.length === 0) return
    if (inserted.size === 0) {
      replayMissedEvents(document, ['DOMContentLoaded'])
      replayMissedEvents(globalThis, ['load'])
      // Disable `document.write` and `document.writeln`. Calling either after the page has loaded would erase
      // the page.
      document.write = document.writeln = () => {}
    }
    granted = names
    if (data.purposes.length > 0) gtag('consent', isStarted ? 'update' : 'default', toConsentMode())
    isStarted = false
    for (const snippet of due) {
      inserted.add(snippet)
      await insert(snippet).catch(reportError)
    }
    isStarted = true
    pushEvents()
  }

  // Start the queue only after the page has been parsed. Snippets then always start after `DOMContentLoaded`,
  // so the replay of missed events behaves the same on every page load.
  /** @type {Promise<void>} */
  let queue = new Promise((resolve) => {
    if (document.readyState === 'complete') resolve()
    for (const name of ['DOMContentLoaded', 'load']) addEventListener(name, () => setTimeout(resolve))
  })
  /** @type {Snippets.Runtime} */
  const runtime = {
    /**
     * Runs the snippets that need no consent, and those whose purpose is in `names`. They run in order, and
     * each only once.
     */
    run: (names) => (queue = queue.then(() => insertGranted(names))),
    /** Delivers an event to the snippets. Snippets that have not started yet receive it when they start. */
    emit({ name, params }) {
      const event = new CustomEvent(`souk:${name}`, { detail: params, bubbles: true })
      document.dispatchEvent(event)
      past.push(event)
      for (const events of [forTagManager, forGtag]) events.push({ name, params: structuredClone(params) })
      pushEvents()
    },
  }

  globalThis.souk = {
    startRuntime(given, findGivenParent) {
      data = given
      findParent = findGivenParent
      Object.assign(globalThis.souk, { product: data.product, order: data.order })
      return runtime
    },
  }
}
