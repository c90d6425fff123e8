/**
 * Progressive enhancement for `productsInput`: staff search for products and pick them. The textarea remains
 * the submitted field, with one handle on each line.
 */
{
  /** The pause in typing after which the search starts. */
  const searchDelayMs = 200
  /** How many products a search offers. */
  const offersMax = 6

  /** @typedef {{ handle: string, title: string }} Named */

  /**
   * Resolves to the products that match, or to null if the search has failed.
   * @param {string} q
   * @returns {Promise<Named[] | null>}
   */
  const findProducts = (q) =>
    fetch(`/api/products?limit=${offersMax}&nearest=true&q=${encodeURIComponent(q)}`)
      .then(async (response) => (response.ok ? (await response.json()).items : null))
      .catch(() => null)

  /**
   * Returns a row with a product's title and a button.
   * @param {string} title
   * @param {string} verb
   * @param {() => void} act
   */
  const createRow = (title, verb, act) => {
    const button = document.createElement('button')
    Object.assign(button, { type: 'button', className: 'link', ariaLabel: `${verb}: ${title}` })
    button.append(verb)
    // The second click of a double click would hit the row that has moved into this one's place.
    button.addEventListener('click', ({ detail }) => detail < 2 && act())
    const row = document.createElement('li')
    row.append(title, button)
    return row
  }

  /**
   * @param {WithData<'titles' | 'add' | 'remove' | 'none' | 'failed'>} picker
   * @param {HTMLTextAreaElement} area
   */
  const attachPicker = (picker, area) => {
    const part = (/** @type {string} */ selector) =>
      /** @type {HTMLElement} */ (picker.querySelector(selector))
    const search = /** @type {HTMLInputElement} */ (part('input'))
    const field = /** @type {HTMLElement} */ (area.closest('.field'))
    const texts = picker.dataset
    /** @type {Map<string, string>} */
    const titles = new Map(JSON.parse(texts.titles))
    const readLines = () => area.value.split('\n').flatMap((line) => line.trim() || [])

    const showChosen = () => {
      const rows = readLines().map((line) =>
        createRow(titles.get(line) ?? line, texts.remove, () =>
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

    /** @type {Named[]} */
    let found = []
    const showOffers = () => {
      const lines = readLines()
      const rows = found
        .filter(({ handle }) => !lines.includes(handle))
        .map(({ handle, title }) => createRow(title, texts.add, () => choose([...readLines(), handle])))
      part('.offers').replaceChildren(...rows)
    }
    const runSearch = async () => {
      const q = search.value.trim()
      const items = q === '' ? [] : await findProducts(q)
      if (q !== search.value.trim()) return
      found = items ?? []
      for (const { handle, title } of found) titles.set(handle, title)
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
