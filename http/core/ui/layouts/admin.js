/**
 * Progressive enhancement for the admin pages: row selection, keyboard shortcuts, Enter in rows, dropped
 * files, and the menu's counts.
 */

/** @param {number} count */
const describeSelection = (count) =>
  /** @type {WithData<'selection'>} */ (document.querySelector('.admin-bar')).dataset.selection.replace(
    '{count}',
    `${count}`,
  )

/**
 * Shows the sum of the selected rows' `<data>` in one currency, whose values are in minor units.
 * @param {HTMLFormElement} list
 * @param {HTMLOutputElement} output
 */
function showSum(list, output) {
  const { locales, currency, digits } = JSON.parse(output.dataset.sum ?? '')
  const amounts = [...list.querySelectorAll('tbody input:checked')].map((box) =>
    Number(box.closest('tr')?.querySelector(`data[data-currency=${currency}]`)?.getAttribute('value') ?? 0),
  )
  output.textContent = (amounts.reduce((sum, amount) => sum + amount, 0) / 10 ** digits).toLocaleString(
    locales,
    {
      style: 'currency',
      currency,
      minimumFractionDigits: digits,
      maximumFractionDigits: digits,
    },
  )
}

for (const list of document.querySelectorAll('form.selectable')) {
  const all = /** @type {HTMLInputElement | null} */ (list.querySelector('.pick-all'))
  const boxes = [...list.querySelectorAll('tbody input[type=checkbox]')]
  const count = list.querySelector('.count')
  /** @type {number | null} */
  let last = null
  const updateSelection = () => {
    const selected = boxes.filter(({ checked }) => checked).length
    if (count !== null) count.textContent = selected === 0 ? '' : describeSelection(selected)
    for (const output of list.querySelectorAll('output')) if (output.dataset.sum) showSum(list, output)
    if (all === null) return
    all.checked = selected > 0 && selected === boxes.length
    all.indeterminate = selected > 0 && selected < boxes.length
  }
  if (all !== null) {
    all.hidden = false
    all.addEventListener('change', () => {
      for (const box of boxes) box.checked = all.checked
      updateSelection()
    })
  }
  list.addEventListener('click', ({ target, shiftKey }) => {
    const clicked = /** @type {HTMLInputElement} */ (target)
    const index = boxes.indexOf(clicked)
    if (index === -1) return
    if (shiftKey && last !== null)
      for (const box of boxes.slice(Math.min(index, last), Math.max(index, last)))
        box.checked = clicked.checked
    last = index
    updateSelection()
  })
  updateSelection()
  // Update the selection on `pageshow`: after Back, the browser restores checkboxes only after this script
  // has run.
  addEventListener('pageshow', updateSelection)
}

// In a form with rows, Enter moves to the same field of the next row instead of submitting. Barcode scanners
// send Enter after each code.
addEventListener('keydown', (event) => {
  const { key, isComposing } = event
  const input = /** @type {HTMLInputElement & { form: HTMLFormElement }} */ (event.target)
  const rows = 'tbody tr, [data-row]'
  if (key !== 'Enter' || isComposing || !input.matches?.(`form[method=post] :is(${rows}) input`)) return
  event.preventDefault()
  // A row's field is named `COLUMN.ROW` or `COLUMN-ROW`, where ROW is the row's id or index.
  /** @param {HTMLInputElement} control */
  const toColumn = ({ name }) => name.split(/[.-]/)[0]
  const column = /** @type {HTMLInputElement[]} */ ([
    ...input.form.querySelectorAll(`:is(${rows}) input:enabled:not([type=hidden])`),
  ]).filter((other) => toColumn(other) === toColumn(input))
  const next = column
    .slice(column.indexOf(input))
    .find((other) => other.closest(rows) !== input.closest(rows))
  next?.closest('details')?.setAttribute('open', '')
  next?.focus()
  next?.select()
})

addEventListener('keydown', (event) => {
  const isTyping = event.target.matches?.('input, textarea, select, [contenteditable]') === true
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey || event.altKey) return
  event.preventDefault()
  document.querySelector('.admin-bar [type=search]')?.focus()
})

// On a page with a drop zone, files may be dropped anywhere. The page's script gets them as `files-dropped`.
const dropZone = document.querySelector('.drop')
/** @param {DragEvent} event */
const canDrop = ({ dataTransfer }) => dropZone !== null && dataTransfer?.types.includes('Files') === true
addEventListener('dragover', (event) => {
  if (!canDrop(event)) return
  event.preventDefault()
  dropZone?.classList.add('over')
})
addEventListener('dragleave', ({ relatedTarget }) => {
  if (relatedTarget === null) dropZone?.classList.remove('over')
})
addEventListener('drop', (event) => {
  if (!canDrop(event)) return
  event.preventDefault()
  dropZone?.classList.remove('over')
  dispatchEvent(new CustomEvent('files-dropped', { detail: event.dataTransfer?.files }))
})

async function refreshCounts() {
  const response = await fetch('/admin/counts', { redirect: 'error', priority: 'low' })
  /** @type {Record<string, string>} */
  const counts = await response.json()
  for (const count of document.querySelectorAll('.menu-count'))
    count.textContent = counts[/** @type {string} */ (count.dataset.href)] ?? ''
}

// Ignore errors: the menu then keeps the counts that were rendered with the page.
if (document.querySelector('.menu-count') !== null) refreshCounts().catch(() => {})

// Center the current tab in its row, which scrolls horizontally on a phone. `scrollIntoView` would also
// scroll the page.
for (const tab of document.querySelectorAll('.tabs > [aria-current]')) {
  const row = /** @type {HTMLElement} */ (tab.parentElement)
  const own = tab.getBoundingClientRect()
  const all = row.getBoundingClientRect()
  row.scrollLeft += own.left + own.width / 2 - (all.left + all.width / 2)
}
