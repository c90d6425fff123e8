/* Offers products and categories while a shopper types. Without this script, the form just searches. */
{
  /** A fast typist needs less time between two letters. */
  const pauseMs = 150
  const lengthMin = 2
  const keptMax = 50

  const attributes = {
    role: 'combobox',
    autocomplete: 'off',
    'aria-autocomplete': 'list',
    'aria-expanded': 'false',
    'aria-controls': 'suggestions-list',
  }

  /** The focus stays in the search box: https://www.w3.org/WAI/ARIA/apg/patterns/combobox/ */
  class Suggestions {
    #input
    #box = document.createElement('div')
    /** Screen readers announce what changes in an element that was there before. */
    #said = document.createElement('p')
    #list = document.createElement('div')
    /** Answers by what was typed, the oldest first. */
    #kept = new Map()
    #asked = new AbortController()
    #timer = 0
    /** The place of the chosen option, -1 for the search box itself. */
    #chosen = -1

    constructor(form) {
      this.#input = form.elements.q
      this.#box.className = 'suggestions'
      this.#box.hidden = true
      this.#said.setAttribute('role', 'status')
      this.#box.append(this.#said, this.#list)
      form.append(this.#box)
      for (const [name, value] of Object.entries(attributes)) this.#input.setAttribute(name, value)
      this.#input.addEventListener('input', () => this.#typed())
      this.#input.addEventListener('focus', () => this.#show(this.#options().length > 0))
      this.#input.addEventListener('keydown', (event) => this.#pressed(event))
      addEventListener('pagehide', () => this.#clear())
      // A click on an option must not close the list before it counts.
      this.#box.addEventListener('mousedown', (event) => event.preventDefault())
      form.addEventListener('focusout', ({ relatedTarget }) => {
        if (!form.contains(relatedTarget)) this.#show(false)
      })
    }

    #options() {
      return [...this.#list.querySelectorAll('[role=option]')]
    }

    #show(isOpen) {
      this.#box.hidden = !isOpen
      this.#input.setAttribute('aria-expanded', String(isOpen))
      if (!isOpen) this.#choose(-1)
    }

    #choose(chosen) {
      this.#chosen = chosen
      for (const [place, option] of this.#options().entries()) {
        option.id = `suggestion-${place}`
        option.setAttribute('aria-selected', String(place === chosen))
        if (place === chosen) option.scrollIntoView({ block: 'nearest' })
      }
      if (chosen < 0) this.#input.removeAttribute('aria-activedescendant')
      else this.#input.setAttribute('aria-activedescendant', `suggestion-${chosen}`)
    }

    /** An answer to what was typed before would come too late. */
    #cancel() {
      this.#asked.abort()
      this.#asked = new AbortController()
      clearTimeout(this.#timer)
    }

    #clear() {
      this.#cancel()
      this.#list.replaceChildren()
      this.#show(false)
    }

    #typed() {
      this.#cancel()
      // Enter now searches for the new text.
      this.#choose(-1)
      const typed = this.#input.value.trim()
      if (typed.length < lengthMin) this.#clear()
      else if (this.#kept.has(typed)) this.#fill(this.#kept.get(typed))
      else this.#timer = setTimeout(() => void this.#ask(typed, this.#asked.signal), pauseMs)
    }

    async #ask(typed, signal) {
      try {
        const answer = await fetch(`/suggestions?q=${encodeURIComponent(typed)}`, { signal })
        // The form works without suggestions.
        if (!answer.ok) return this.#clear()
        const text = await answer.text()
        this.#kept.set(typed, text)
        if (this.#kept.size > keptMax) this.#kept.delete(this.#kept.keys().next().value)
        if (!signal.aborted) this.#fill(text)
      } catch {
        if (!signal.aborted) this.#clear()
      }
    }

    #fill(text) {
      const answer = new DOMParser().parseFromString(text, 'text/html')
      this.#said.textContent = answer.querySelector('.note')?.textContent.trim() ?? ''
      this.#list.replaceChildren(...answer.querySelectorAll('[role=listbox]'))
      this.#choose(-1)
      this.#show(document.activeElement === this.#input)
    }

    #pressed(event) {
      const { length } = this.#options()
      const isArrow = event.key === 'ArrowDown' || event.key === 'ArrowUp'
      if (event.key === 'Escape') this.#cancel()
      if (event.key === 'Escape' && !this.#box.hidden) this.#show(false)
      else if (isArrow && length > 0) {
        this.#show(true)
        const step = event.key === 'ArrowDown' ? 1 : length
        this.#choose(((this.#chosen + 1 + step) % (length + 1)) - 1)
      } else if (event.key === 'Enter' && this.#chosen >= 0) this.#options()[this.#chosen].click()
      else return
      event.preventDefault()
    }
  }

  const form = document.querySelector('.top form.search')
  if (form !== null) new Suggestions(form)

  /* Menus of filters close as others do. */
  const openMenus = () => [...document.querySelectorAll('details.facet[open]')]
  document.addEventListener('click', ({ target }) => {
    for (const menu of openMenus()) if (!menu.contains(target)) menu.open = false
  })
  document.addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape') return
    for (const menu of openMenus()) {
      if (menu.contains(document.activeElement)) menu.querySelector('summary').focus()
      menu.open = false
    }
  })
}
