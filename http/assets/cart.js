/* The cart in the header, adding without leaving the page, and what was typed at the checkout. All pages work without this. */
/* global htmx, beginWrite, endWrite, isChanged, tell, tellLost, tellProblem -- shop.js and choices.js stand above this in the same file */
{
  const partHeaders = { 'HX-Request': 'true', Accept: 'text/html' }

  /** The number of items is in a cookie, so that no page has to ask for it (cart/number.ts). */
  const showNumber = () => {
    const number = document.getElementById('cart-number')
    if (number === null) return
    const [, count = '0'] = /(?:^|; )souk_items=(\d+)/.exec(document.cookie) ?? []
    number.textContent = count
    number.hidden = count === '0'
  }

  showNumber()
  addEventListener('pageshow', showNumber)
  document.addEventListener('htmx:after:request', showNumber)

  /** Screen readers announce what changes in a region that was there before. */
  const added = document.createElement('div')
  added.id = 'added'
  added.setAttribute('role', 'status')
  document.body.append(added)

  const closeAdded = () => {
    added.replaceChildren()
  }

  added.addEventListener('click', ({ target }) => target.closest('.close') && closeAdded())
  document.addEventListener('keydown', ({ key }) => key === 'Escape' && closeAdded())

  addEventListener('pagehide', closeAdded)

  /** Resolves with whether the shopper may leave the page. One key is one addition, however often the worker sends it. */
  const add = async (action, body) => {
    body.set('key', `${body.get('key')}.${performance.now()}`)
    const answer = await fetch(action, { method: 'POST', body, headers: partHeaders })
    const text = await answer.text()
    const part = new DOMParser().parseFromString(text, 'text/html').querySelector('.added')
    if (!answer.ok) tellProblem(text)
    // No variant has all the options that were chosen. The product's page says what there is.
    else if (part === null) location.href = answer.url
    else added.replaceChildren(part)
    showNumber()
    return part?.querySelector('.wrong') === null
  }

  /** Additions run one after the other, because the first may create the guest. */
  let additions = Promise.resolve()
  const waitingChoices = new Set()

  document.addEventListener('submit', (event) => {
    const { target: form } = event
    if (form.getAttribute('action') !== '/cart/items') return
    event.preventDefault()
    const body = new URLSearchParams(new FormData(form))
    // A shopper who presses again before anything has happened wants the item once.
    const choice = String([...body].filter(([name]) => name !== 'key'))
    if (waitingChoices.has(choice)) return
    waitingChoices.add(choice)
    beginWrite()
    additions = additions.then(async () => {
      const isDone = await add(form.action, body).catch(tellLost)
      waitingChoices.delete(choice)
      endWrite(isDone)
    })
  })

  // The second click of a double click adds nothing.
  document.addEventListener(
    'click',
    (event) => {
      if (event.detail > 1 && event.target.closest('form[action="/cart/items"] button'))
        event.preventDefault()
    },
    true,
  )

  /* On the page of the cart: */

  /** The newest change. Answers to earlier ones would take back what was typed since. */
  let newest = null
  /** The last change that got the cart as its response. */
  let answered = null
  const changes = new Set()

  document.addEventListener('htmx:config:request', ({ detail: { ctx } }) => {
    if (!ctx.sourceElement.matches('form.change')) return
    newest = ctx
    changes.add(ctx)
    beginWrite()
  })

  const endChange = async (ctx) => {
    const response = new DOMParser().parseFromString(ctx.text ?? '', 'text/html')
    const hasCart = response.getElementById('cart') !== null
    const refusal = response.querySelector('#cart [role=alert]')
    if (hasCart) answered = ctx
    if (ctx !== newest && refusal !== null) tell(refusal.textContent)
    // The newest change failed, so the response to an earlier one has the cart as it is.
    if (ctx === newest && !hasCart && answered !== null) await htmx.swap((newest = answered))
    endWrite(hasCart && refusal === null)
  }

  document.addEventListener('htmx:finally:request', ({ detail: { ctx } }) => {
    if (changes.delete(ctx)) void endChange(ctx)
  })

  // Another page may have changed the cart since the browser cached this one.
  addEventListener('pageshow', ({ persisted }) => {
    if (persisted && location.pathname === '/cart') location.reload()
  })

  document.addEventListener('click', (event) => {
    const button = event.target.closest?.('.stepper .step')
    if (!button) return
    event.preventDefault()
    const input = button.parentElement.querySelector('input')
    const count = Math.min(Math.max(Number(input.value) + Number(button.value), 0), Number(input.max))
    if (count === Number(input.value)) return
    input.value = count
    input.dispatchEvent(new Event('change', { bubbles: true }))
  })

  /** The focus before the cart changed: an element that may be gone afterwards, and its place. */
  let focused = null
  const controls = () => [...document.querySelectorAll('#cart .cart button.link')]

  document.addEventListener('htmx:before:swap', (event) => {
    const { ctx } = event.detail
    if (!ctx.sourceElement.matches('form.change')) return
    if (ctx !== newest) return event.preventDefault()
    const cart = document.getElementById('cart')
    const { activeElement } = document
    const row = activeElement.closest('#cart li')
    focused = cart.contains(activeElement)
      ? { id: activeElement.id, place: controls().indexOf(row?.querySelector('button.link')) }
      : null
  })

  document.addEventListener('htmx:after:swap', () => {
    if (focused === null || (document.activeElement ?? document.body) !== document.body) return
    const { id, place } = focused
    focused = null
    const next =
      document.getElementById(id) ?? controls()[Math.min(Math.max(place, 0), controls().length - 1)]
    ;(next ?? document.querySelector('#cart h1')).focus()
  })

  /* This tab keeps what was typed at the checkout until the order. */

  const kept = 'souk.checkout'
  const checkout = document.querySelector('form[data-keep]')

  const readKept = () => {
    try {
      return JSON.parse(sessionStorage.getItem(kept)) ?? {}
    } catch {
      return {}
    }
  }

  const keep = ({ target }) => {
    const { name, type, checked, value } = target
    if (name === '' || type === 'hidden') return
    sessionStorage.setItem(
      kept,
      JSON.stringify({ ...readKept(), [name]: type === 'checkbox' ? checked : value }),
    )
  }

  if (checkout !== null) {
    for (const [name, value] of Object.entries(readKept())) {
      const control = checkout.elements[name]
      // What was typed while this script was loading is newer.
      if (control === undefined || (control instanceof Element && isChanged(control))) continue
      if (control.type === 'checkbox') control.checked = value
      else control.value = value
    }
    checkout.addEventListener('input', keep)
  }
  if (document.querySelector('#order[data-new]')) sessionStorage.removeItem(kept)
  document.addEventListener('submit', ({ target }) => {
    if (/^(\/account)?\/(log-off|delete)$/.test(target.getAttribute('action')))
      sessionStorage.removeItem(kept)
  })
}
