/**
 * Progressive enhancement for `productsInput`: staff search for products and pick them. The textarea remains
 * the submitted field, with one handle on each line.
 */
{
  /** The pause in typing after which the search starts. */
  const searchDelayMs = 200

  /**
   * Returns the rows that the server has rendered, by their products' handles.
   * @param {ParentNode} parent
   */
  const readRows = (parent) =>
    new Map(Array.from(parent.querySelectorAll('li'), (row) => [row.dataset['handle'] ?? '', row]))

  /**
   * Resolves to the rows of the products that match, or to null if the search has failed.
   * @param {string} url
   * @param {string} q
   */
  const findProducts = (url, q) =>
    // An ended session would redirect to the login page.
    fetch(`${url}?q=${encodeURIComponent(q)}`, { redirect: 'error' })
      .then(async (response) =>
        response.ok ? readRows(new DOMParser().parseFromString(await response.text(), 'text/html')) : null,
      )
      .catch(() => null)

  /**
   * Returns a copy of a product's row, with a button. A line that names no product has only its text.
   * @param {HTMLLIElement | string} product
   * @param {string} verb
   * @param {() => void} act
   */
  const createRow = (product, verb, act) => {
    const isLine = typeof product === 'string'
    const title = isLine ? product : product.dataset['title']
    const button = document.createElement('button')
    Object.assign(button, { type: 'button', className: 'link', ariaLabel: `${verb}: ${title}` })
    button.append(verb)
    // The second click of a double click would hit the row that has moved into this one's place.
    button.addEventListener('click', ({ detail }) => detail < 2 && act())
    const row = document.createElement('li')
    row.append(...(isLine ? [product] : product.cloneNode(true).childNodes), button)
    return row
  }

  /**
   * @param {WithData<'url' | 'add' | 'remove' | 'none' | 'failed'>} picker
   * @param {HTMLTextAreaElement} area
   */
  const attachPicker = (picker, area) => {
    const part = (/** @type {string} */ selector) =>
      /** @type {HTMLElement} */ (picker.querySelector(selector))
    const search = /** @type {HTMLInputElement} */ (part('input'))
    const field = /** @type {HTMLElement} */ (area.closest('.field'))
    const texts = picker.dataset
    const known = readRows(/** @type {HTMLTemplateElement} */ (part('template')).content)
    const readLines = () => area.value.split('\n').flatMap((line) => line.trim() || [])

    const showChosen = () => {
      const rows = readLines().map((line) =>
        createRow(known.get(line) ?? line, texts.remove, () =>
          choose(readLines().filter((other) => other !== line)),
        ),
      )
      part('.chosen').replaceChildren(...rows)
    }
    /** @param {string[]} lines */
    const choose = (lines) => {
      area.value = lines.join('\n')
      area.dispatchEvent(new Event('input', { bubbles: true }))
      showChosen()
      showOffers()
      search.select()
      search.focus()
    }

    /** @type {[handle: string, row: HTMLLIElement][]} */
    let found = []
    const showOffers = () => {
      const lines = readLines()
      const rows = found
        .filter(([handle]) => !lines.includes(handle))
        .map(([handle, row]) => createRow(row, texts.add, () => choose([...readLines(), handle])))
      part('.offers').replaceChildren(...rows)
    }
    const runSearch = async () => {
      const q = search.value.trim()
      const items = q === '' ? [] : await findProducts(texts.url, q)
      if (q !== search.value.trim()) return
      found = [...(items ?? [])]
      for (const [handle, row] of found) known.set(handle, row)
      const problem = items === null ? texts.failed : texts.none
      part('[role=status]').textContent = q !== '' && found.length === 0 ? problem : ''
      showOffers()
    }

    let timer = 0
    search.addEventListener('input', () => {
      clearTimeout(timer)
      timer = setTimeout(() => void runSearch(), searchDelayMs)
    })
    // Enter would save the form.
    search.addEventListener('keydown', (event) => {
      if (event.key === 'Enter') event.preventDefault()
    })
    /** @param {boolean} isPicking */
    const show = (isPicking) => {
      picker.hidden = !isPicking
      field.hidden = isPicking
    }
    part('.as-text').addEventListener('click', () => {
      show(false)
      area.focus()
    })
    // After Back, the browser restores the textarea's text later than this script runs.
    addEventListener('pageshow', () => setTimeout(showChosen))
    showChosen()
    show(true)
  }

  for (const picker of document.querySelectorAll('.product-picker'))
    attachPicker(
      /** @type {Parameters<typeof attachPicker>[0]} */ (picker),
      /** @type {HTMLTextAreaElement} */ (picker.parentElement?.querySelector('textarea')),
    )
}
