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

  /**
   * An ARIA combobox, in which the focus stays in the input:
   * https://www.w3.org/WAI/ARIA/apg/patterns/combobox/
   */
  class Suggestions {
    #input
    #box = document.createElement('div')
    /**
     * An ARIA live region. It must exist before its content changes, or screen readers do not announce the
     * change.
     */
    #status = document.createElement('p')
    #list = document.createElement('div')
    /**
     * Responses by query text, oldest first.
     * @type {Map<string, string>}
     */
    #cache = new Map()
    #request = new AbortController()
    #timer = 0
    /** The index of the selected option, or -1 for the input itself. */
    #chosen = -1

    /** @param {FormWith<'q'>} form */
    constructor(form) {
      this.#input = form.elements.q
      this.#box.className = 'suggestions popup'
      this.#box.hidden = true
      this.#status.setAttribute('role', 'status')
      this.#box.append(this.#status, this.#list)
      form.append(this.#box)
      for (const [name, value] of Object.entries(attributes)) this.#input.setAttribute(name, value)
      this.#input.addEventListener('input', () => this.#onInput())
      this.#input.addEventListener('focus', () => this.#show(this.#options().length > 0))
      this.#input.addEventListener('keydown', (event) => this.#onKeyDown(event))
      addEventListener('pagehide', () => this.#clear())
      // Keep the focus in the input, or the list would close before the click on an option fires.
      this.#box.addEventListener('mousedown', (event) => event.preventDefault())
      form.addEventListener('focusout', ({ relatedTarget }) => {
        if (!form.contains(/** @type {Node | null} */ (relatedTarget))) this.#show(false)
      })
    }

    #options() {
      return [...this.#list.querySelectorAll('[role=option]')]
    }

    /** @param {boolean} isOpen */
    #show(isOpen) {
      this.#box.hidden = !isOpen
      this.#input.setAttribute('aria-expanded', String(isOpen))
      if (!isOpen) this.#choose(-1)
    }

    /** @param {number} chosen */
    #choose(chosen) {
      this.#chosen = chosen
      for (const [index, option] of this.#options().entries()) {
        option.id = `suggestion-${index}`
        option.setAttribute('aria-selected', String(index === chosen))
        if (index === chosen) option.scrollIntoView({ block: 'nearest' })
      }
      if (chosen < 0) this.#input.removeAttribute('aria-activedescendant')
      else this.#input.setAttribute('aria-activedescendant', `suggestion-${chosen}`)
    }

    /** Aborts the pending request and the debounce timer. */
    #cancel() {
      this.#request.abort()
      this.#request = new AbortController()
      clearTimeout(this.#timer)
    }

    #clear() {
      this.#cancel()
      this.#list.replaceChildren()
      this.#show(false)
    }

    #onInput() {
      this.#cancel()
      // Deselect any suggestion, so that Enter searches for the typed text.
      this.#choose(-1)
      const typed = this.#input.value.trim()
      if (typed.length < lengthMin) this.#clear()
      else if (this.#cache.has(typed)) this.#fill(/** @type {string} */ (this.#cache.get(typed)))
      else this.#timer = setTimeout(() => void this.#fetch(typed, this.#request.signal), debounceMs)
    }

    /**
     * @param {string} typed
     * @param {AbortSignal} signal
     */
    async #fetch(typed, signal) {
      try {
        // Resolve the URL against the form's action, which has the prefix of the page's language.
        const url = new URL(`suggestions?q=${encodeURIComponent(typed)}`, this.#input.form?.action)
        const response = await fetch(url, { signal })
        // On an error, just hide the suggestions: the search form works without them.
        if (!response.ok) return this.#clear()
        const text = await response.text()
        this.#cache.set(typed, text)
        if (this.#cache.size > cacheSizeMax)
          this.#cache.delete(/** @type {string} */ (this.#cache.keys().next().value))
        if (!signal.aborted) this.#fill(text)
      } catch {
        if (!signal.aborted) this.#clear()
      }
    }

    /** @param {string} text */
    #fill(text) {
      const response = parseHtml(text)
      this.#status.textContent = response.querySelector('.note')?.textContent.trim() ?? ''
      this.#list.replaceChildren(...response.querySelectorAll('[role=listbox]'))
      this.#choose(-1)
      this.#show(document.activeElement === this.#input)
    }

    /** @param {KeyboardEvent} event */
    #onKeyDown(event) {
      const { length } = this.#options()
      const isArrow = event.key === 'ArrowDown' || event.key === 'ArrowUp'
      if (event.key === 'Escape') this.#cancel()
      if (event.key === 'Escape' && !this.#box.hidden) this.#show(false)
      else if (isArrow && length > 0) {
        this.#show(true)
        const step = event.key === 'ArrowDown' ? 1 : length
        this.#choose(((this.#chosen + 1 + step) % (length + 1)) - 1)
      } else if (event.key === 'Enter' && this.#chosen >= 0) this.#options()[this.#chosen]?.click()
      else return
      event.preventDefault()
    }
  }

  const form = document.querySelector('.site-header form.search')
  if (form !== null) new Suggestions(/** @type {FormWith<'q'>} */ (form))

  /**
   * Finds the open filter menus and submenus. The listeners below close them on a click outside, or on
   * Escape.
   */
  const openMenus = () =>
    /** @type {NodeListOf<HTMLDetailsElement>} */ (
      document.querySelectorAll(
        'details.facet[open], .site-menu:not(:is(:popover-open, .popover-open)) details[open]',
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
