/**
 * Autocomplete for the search box: suggests products and categories. The form also works without this script.
 */
{
  /**
   * The typing pause after which suggestions are fetched. It exceeds a fast typist's gap between keystrokes.
   */
  const debounceMs = 150
  const lengthMin = 2
  const cacheSizeMax = 50

  const attributes = {
    role: 'combobox',
    autocomplete: 'off',
    'aria-autocomplete': 'list',
    'aria-expanded': 'false',
    'aria-controls': 'suggestions-list',
  }

  // Make the search box an ARIA combobox, in which the focus stays in the input:
  // https://www.w3.org/WAI/ARIA/apg/patterns/combobox/
  const form = /** @type {FormWith<'q'> | null} */ (document.querySelector('.site-header form.search'))
  if (form !== null) {
    const input = form.elements.q
    const box = document.createElement('div')
    /**
     * An ARIA live region. It must exist before its content changes, or screen readers do not announce the
     * change.
     */
    const status = document.createElement('p')
    const list = document.createElement('div')
    /**
     * Responses by query text, oldest first.
     * @type {Map<string, string>}
     */
    const cache = new Map()
    let request = new AbortController()
    let timer = 0
    /** The index of the selected option, or -1 for the input itself. */
    let chosen = -1

    const listOptions = () => [...list.querySelectorAll('[role=option]')]

    /** @param {boolean} isOpen */
    const show = (isOpen) => {
      box.hidden = !isOpen
      input.ariaExpanded = String(isOpen)
      if (!isOpen) choose(-1)
    }

    /** @param {number} wanted */
    const choose = (wanted) => {
      chosen = wanted
      for (const [index, option] of listOptions().entries()) {
        option.id = `suggestion-${index}`
        option.ariaSelected = String(index === chosen)
        if (index === chosen) option.scrollIntoView({ block: 'nearest' })
      }
      if (chosen < 0) input.removeAttribute('aria-activedescendant')
      else input.setAttribute('aria-activedescendant', `suggestion-${chosen}`)
    }

    /** Aborts the pending request and the debounce timer. */
    const cancel = () => {
      request.abort()
      request = new AbortController()
      clearTimeout(timer)
    }

    const clear = () => {
      cancel()
      list.replaceChildren()
      show(false)
    }

    const onInput = () => {
      cancel()
      // Deselect any suggestion, so that Enter searches for the typed text.
      choose(-1)
      const typed = input.value.trim()
      if (typed.length < lengthMin) clear()
      else if (cache.has(typed)) fill(/** @type {string} */ (cache.get(typed)))
      else timer = setTimeout(() => void load(typed, request.signal), debounceMs)
    }

    /**
     * @param {string} typed
     * @param {AbortSignal} signal
     */
    const load = async (typed, signal) => {
      try {
        // Resolve the URL against the form's action, which has the prefix of the page's language.
        const url = new URL(`suggestions?q=${encodeURIComponent(typed)}`, form.action)
        const response = await fetch(url, { signal })
        // On an error, just hide the suggestions: the search form works without them.
        if (!response.ok) return clear()
        const text = await response.text()
        cache.set(typed, text)
        if (cache.size > cacheSizeMax) cache.delete(/** @type {string} */ (cache.keys().next().value))
        if (!signal.aborted) fill(text)
      } catch {
        if (!signal.aborted) clear()
      }
    }

    /** @param {string} text */
    const fill = (text) => {
      const response = parseHtml(text)
      status.textContent = response.querySelector('.note')?.textContent.trim() ?? ''
      list.replaceChildren(...response.querySelectorAll('[role=listbox]'))
      choose(-1)
      show(document.activeElement === input)
    }

    /** @param {KeyboardEvent} event */
    const onKeyDown = (event) => {
      const { length } = listOptions()
      const isArrow = event.key === 'ArrowDown' || event.key === 'ArrowUp'
      if (event.key === 'Escape') cancel()
      if (event.key === 'Escape' && !box.hidden) show(false)
      else if (isArrow && length > 0) {
        show(true)
        const step = event.key === 'ArrowDown' ? 1 : length
        choose(((chosen + 1 + step) % (length + 1)) - 1)
      } else if (event.key === 'Enter' && chosen >= 0) listOptions()[chosen]?.click()
      else return
      event.preventDefault()
    }

    box.className = 'suggestions popup'
    box.hidden = true
    status.role = 'status'
    box.append(status, list)
    form.append(box)
    for (const [name, value] of Object.entries(attributes)) input.setAttribute(name, value)
    input.addEventListener('input', onInput)
    input.addEventListener('focus', () => show(listOptions().length > 0))
    input.addEventListener('keydown', onKeyDown)
    addEventListener('pagehide', clear)
    // Keep the focus in the input, or the list would close before the click on an option fires.
    box.addEventListener('mousedown', (event) => event.preventDefault())
    form.addEventListener('focusout', ({ relatedTarget }) => {
      if (!form.contains(/** @type {Node | null} */ (relatedTarget))) show(false)
    })
  }

  /**
   * Finds the open filter menus and the header's open menus. The listeners below close them on a click outside, or on
   * Escape.
   */
  const openMenus = () =>
    /** @type {NodeListOf<HTMLDetailsElement>} */ (
      document.querySelectorAll(
        'details:is(.facet, .localization)[open], .site-menu:not(:is(:popover-open, .popover-open)) details[open]',
      )
    )
  document.addEventListener('click', ({ target }) => {
    for (const menu of openMenus()) if (!menu.contains(target)) menu.open = false
  })
  document.addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape') return
    for (const menu of openMenus()) {
      if (menu.contains(document.activeElement)) menu.querySelector('summary')?.focus()
      menu.open = false
    }
  })
}
