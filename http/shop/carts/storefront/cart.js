/**
 * Progressive enhancement for the cart: the item count in the header, and changes without a page load.
 */
{
  const fragmentHeaders = { 'HX-Request': 'true', Accept: 'text/html' }

  /**
   * Updates the item count in the header. It reads the count from a cookie, which saves a request per page.
   */
  const showItemCount = () => {
    const number = document.getElementById('cart-number')
    if (number === null) return
    const name = location.protocol === 'https:' ? '__Host-souk_items' : 'souk_items'
    const [, count = '0'] = RegExp(`(?:^|; )${name}=(\\d+)`).exec(document.cookie) ?? []
    number.textContent = count
    number.hidden = count === '0'
  }

  showItemCount()
  addEventListener('pageshow', showItemCount)
  document.addEventListener('htmx:after:request', showItemCount)

  /**
   * The ARIA live region for "added to cart" messages. It must exist before its content changes, or screen
   * readers do not announce the change.
   */
  const added = document.createElement('div')
  added.id = 'added'
  added.className = 'no-print'
  added.setAttribute('role', 'status')
  document.body.append(added)

  const closeAdded = () => added.replaceChildren()

  added.addEventListener('click', ({ target }) => target.closest('.close') && closeAdded())
  document.addEventListener('keydown', ({ key }) => key === 'Escape' && closeAdded())

  addEventListener('pagehide', closeAdded)

  /**
   * Moves each error of the server's notice below the field that it names, and removes the form's earlier
   * errors. Returns whether the notice has anything left to say.
   * @param {HTMLFormElement} form
   * @param {Element} notice
   */
  const markFields = (form, notice) => {
    for (const control of form.querySelectorAll('[aria-invalid]')) control.removeAttribute('aria-invalid')
    for (const error of form.querySelectorAll('[data-field]')) error.remove()
    for (const error of notice.querySelectorAll('[data-field]')) {
      const name = CSS.escape(error.getAttribute('data-field') ?? '')
      const control = form.querySelector(`[name="${name}"]:not([type=radio], [type=checkbox], [type=hidden])`)
      control?.setAttribute('aria-invalid', 'true')
      control?.after(error)
    }
    form.querySelector('[aria-invalid]')?.focus()
    return notice.querySelector('p, .error') !== null
  }

  /**
   * Adds an item to the cart, and resolves to whether that succeeded. Each call uses a fresh idempotency key,
   * so that the service worker can retry it safely.
   * @param {HTMLFormElement} form
   * @param {URLSearchParams} body
   */
  const add = async (form, body) => {
    // Generate the idempotency key with `getRandomValues`, because `randomUUID` works only over HTTPS.
    body.set('key', crypto.getRandomValues(new Uint32Array(4)).join('.'))
    const response = await fetch(form.action, { method: 'POST', body, headers: fragmentHeaders })
    const text = await response.text()
    const fragment = parseHtml(text).querySelector('.added')
    const isAdded = fragment?.querySelector('.error') === null
    if (!response.ok) showProblem(text)
    // The response is not the "added" notice. The server redirects to the product page if no variant matches
    // the chosen options, so go there.
    else if (fragment === null) location.href = response.url
    else if (markFields(form, fragment)) added.replaceChildren(fragment)
    else closeAdded()
    showItemCount()
    return isAdded
  }

  /**
   * The queue of add-to-cart requests. They run one at a time, because the first may create the guest
   * session.
   */
  let additions = Promise.resolve()
  /**
   * Selects the forms that add an item. In another language, their action begins with a prefix such as `/fr`.
   */
  const addForms = 'form[action$="/cart/items"]'

  /** @type {Set<string>} */
  const waitingChoices = new Set()

  document.addEventListener('submit', (event) => {
    const { target: form } = event
    if (!form.matches(addForms)) return
    event.preventDefault()
    const body = new URLSearchParams(/** @type {string[][]} */ ([...new FormData(form)]))
    // Ignore a repeated submit while an identical one is pending.
    const choice = String(body)
    if (waitingChoices.has(choice)) return
    waitingChoices.add(choice)
    beginWrite()
    additions = additions.then(async () => {
      const isDone = await add(form, body).catch(showUnreachable)
      waitingChoices.delete(choice)
      endWrite(isDone)
    })
  })

  // Ignore the second click of a double click on "Add to cart", so that the item is added only once.
  document.addEventListener(
    'click',
    (event) => {
      if (event.detail > 1 && event.target.closest(`${addForms} button`)) event.preventDefault()
    },
    true,
  )

  /**
   * The latest cart change request. Responses to earlier ones are not rendered: they would overwrite newer
   * input.
   * @type {HtmxContext | null}
   */
  let newest = null
  /**
   * The most recent change request whose response contained the cart. That cart is shown if a later change
   * fails.
   * @type {HtmxContext | null}
   */
  let lastRendered = null
  /** @type {Set<HtmxContext>} */
  const changes = new Set()

  document.addEventListener('htmx:config:request', ({ detail: { ctx } }) => {
    if (!ctx.sourceElement.matches('form.change')) return
    newest = ctx
    changes.add(ctx)
    beginWrite()
  })

  /**
   * Finishes a cart change request. If the server refused the change, but a newer request has superseded this
   * one, the response is not rendered, so the refusal is shown as a separate message. If the newest request
   * failed, the last cart that the server sent is restored.
   * @param {HtmxContext} ctx
   */
  const endChange = async (ctx) => {
    const response = parseHtml(ctx.text ?? '')
    const hasCart = response.getElementById('cart') !== null
    const refusal = response.querySelector('#cart [role=alert], #code-error')
    if (hasCart) lastRendered = ctx
    if (ctx !== newest && refusal !== null) showNotice(refusal.textContent)
    // The latest change failed, so show the cart from the last successful response.
    if (ctx === newest && !hasCart && lastRendered !== null)
      await htmx.swap(/** @type {HtmxContext & { text: string }} */ (newest = lastRendered))
    // Morphing keeps what was typed, so empty the field of a code that has been applied.
    if (hasCart && ctx.sourceElement.id === 'code-form')
      /** @type {HTMLFormElement} */ (ctx.sourceElement).reset()
    endWrite(hasCart && refusal === null)
  }

  document.addEventListener('htmx:finally:request', ({ detail: { ctx } }) => {
    if (changes.delete(ctx)) void endChange(ctx)
  })

  // Reload the cart page if it was restored from the back/forward cache, because the cart may have changed.
  addEventListener('pageshow', ({ persisted }) => {
    if (persisted && location.pathname.endsWith('/cart')) location.reload()
  })

  document.addEventListener('click', (event) => {
    const button = /** @type {HTMLButtonElement | null} */ (event.target.closest?.('.stepper .step'))
    if (!button) return
    event.preventDefault()
    const input = /** @type {HTMLInputElement} */ (button.parentElement?.querySelector('input'))
    const count = Math.min(Math.max(Number(input.value) + Number(button.value), 0), Number(input.max))
    if (count === Number(input.value)) return
    input.value = `${count}`
    input.dispatchEvent(new Event('change', { bubbles: true }))
  })

  /**
   * The id and row index of the focused element, saved before htmx replaces the cart's HTML, to restore the
   * focus. The index is null in the summary.
   * @type {{ id: string, index: number | null } | null}
   */
  let focused = null
  let isCodeOpen = false
  const controls = () => [...document.querySelectorAll('#cart .cart button.link')]

  document.addEventListener('htmx:before:swap', (event) => {
    const { ctx } = event.detail
    if (!ctx.sourceElement.matches('form.change')) return
    if (ctx !== newest) return event.preventDefault()
    const activeElement = document.activeElement ?? document.body
    const row = activeElement.closest('#cart li')
    const index = activeElement.closest('.cart-end')
      ? null
      : controls().findIndex((one) => row?.contains(one))
    focused = activeElement.closest('#cart') ? { id: activeElement.id, index } : null
    isCodeOpen = document.querySelector('#discount-panel[open]') !== null
  })

  document.addEventListener('htmx:after:swap', () => {
    // The server closes the field for a code unless a discount code is applied, which would move the totals.
    if (isCodeOpen) document.getElementById('discount-panel')?.setAttribute('open', '')
    if (focused === null || (document.activeElement ?? document.body) !== document.body) return
    const { id, index } = focused
    focused = null
    const next =
      document.getElementById(id) ??
      (index === null
        ? document.querySelector('#discount-panel summary')
        : controls()[Math.min(Math.max(index, 0), controls().length - 1)])
    ;(next ?? document.querySelector('#cart h1'))?.focus()
  })

  /**
   * The sessionStorage key under which checkout.js keeps the form's input, until the order is placed or the
   * shopper logs out.
   */
  const draftKey = 'souk.checkout'

  if (document.querySelector('#order[data-new]')) sessionStorage.removeItem(draftKey)
  document.addEventListener('submit', ({ target }) => {
    if (/\/(logout|account\/delete)$/.test(target.action)) sessionStorage.removeItem(draftKey)
  })
}
