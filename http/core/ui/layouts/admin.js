/** Progressive enhancement for the admin pages: row selection, keyboard shortcuts, Enter in rows, dropped files, and a rich-text editor. */

const describeSelection = (count) =>
  document.querySelector('.admin-bar').dataset.selection.replace('{count}', count)

for (const list of document.querySelectorAll('form.selectable')) {
  const all = list.querySelector('.pick-all')
  const boxes = [...list.querySelectorAll('tbody input[type=checkbox]')]
  const count = list.querySelector('.count')
  let last = null
  const updateSelection = () => {
    const selected = boxes.filter(({ checked }) => checked).length
    if (count !== null) count.textContent = selected === 0 ? '' : describeSelection(selected)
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
    const index = boxes.indexOf(target)
    if (index === -1) return
    if (shiftKey && last !== null)
      for (const box of boxes.slice(Math.min(index, last), Math.max(index, last)))
        box.checked = target.checked
    last = index
    updateSelection()
  })
  updateSelection()
  // Update the selection on `pageshow`: after Back, the browser restores checkboxes only after this script has run.
  addEventListener('pageshow', updateSelection)
}

// A barcode scanner sends Enter after each code. In a form with rows it goes to the same field of the next row, and never submits.
addEventListener('keydown', (event) => {
  const { target: input, key, isComposing } = event
  const rows = 'tbody tr, [data-row]'
  if (key !== 'Enter' || isComposing || !input.matches?.(`form[method=post] :is(${rows}) input`)) return
  event.preventDefault()
  // The name of a row's field is that of its column, and then the row's id or index.
  const toColumn = ({ name }) => name.split(/[.-]/)[0]
  const column = [...input.form.querySelectorAll(`:is(${rows}) input:enabled:not([type=hidden])`)].filter(
    (other) => toColumn(other) === toColumn(input),
  )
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
const canDrop = ({ dataTransfer }) => dropZone !== null && dataTransfer?.types.includes('Files') === true
addEventListener('dragover', (event) => {
  if (!canDrop(event)) return
  event.preventDefault()
  dropZone.classList.add('over')
})
addEventListener('dragleave', ({ relatedTarget }) => {
  if (relatedTarget === null) dropZone?.classList.remove('over')
})
addEventListener('drop', (event) => {
  if (!canDrop(event)) return
  event.preventDefault()
  dropZone.classList.remove('over')
  dispatchEvent(new CustomEvent('files-dropped', { detail: event.dataTransfer.files }))
})

/** The tags that the editor keeps. The server's sanitizer allows all of them. */
const allowedTags = new Set(
  'P BR UL OL LI B STRONG I EM U S H2 H3 H4 H5 H6 BLOCKQUOTE CODE PRE TABLE THEAD TBODY TR TH TD A SPAN DIV HR IMG SUB SUP DEL INS MARK DL DT DD CAPTION TFOOT FIGURE FIGCAPTION'.split(
    ' ',
  ),
)

/** Strips disallowed elements and attributes. Parsing with DOMParser is safe: it runs no scripts and loads no resources. */
function sanitize(html) {
  const { body } = new DOMParser().parseFromString(html, 'text/html')
  let isLossless = true
  for (const element of body.querySelectorAll('*')) {
    if (!allowedTags.has(element.tagName)) {
      const isText = !['SCRIPT', 'STYLE', 'TEMPLATE'].includes(element.tagName)
      isLossless &&= !isText
      if (isText) element.replaceWith(...element.childNodes)
      else element.remove()
      continue
    }
    for (const { name, value } of Array.from(element.attributes)) {
      const isAllowed =
        /^(colspan|rowspan|scope|start|alt|width|height)$/.test(name) ||
        (/^(href|src)$/.test(name) && /^(https?:|mailto:|tel:|\/)/i.test(value))
      if (isAllowed) continue
      // Pages show what these attributes say.
      if (/^(style|align|hidden|src|data-src|srcset)$/.test(name) || value.includes('align'))
        isLossless = false
      element.removeAttribute(name)
    }
  }
  return { html: body.innerHTML, isLossless }
}

/** Each tool's symbol, the key of its title in the textarea's `data-labels`, and its command. */
const tools = [
  ['B', 'bold', 'bold'],
  ['I', 'italic', 'italic'],
  ['H', 'heading', 'formatBlock', 'h3'],
  ['¶', 'paragraph', 'formatBlock', 'p'],
  ['•', 'bullets', 'insertUnorderedList'],
  ['1.', 'numbers', 'insertOrderedList'],
  ['⌫', 'clear', 'removeFormat'],
]

const createElement = (tag, properties) => Object.assign(document.createElement(tag), properties)

function toolButton(text, title, run) {
  const button = createElement('button', { type: 'button', textContent: text, title, ariaLabel: title })
  // Prevents the click from clearing the editor's selection.
  button.addEventListener('mousedown', (event) => event.preventDefault())
  button.addEventListener('click', run)
  return button
}

/**
 * Adds a rich-text editor in front of a textarea. The textarea remains the submitted field and serves as the HTML source
 * view.
 */
function attachEditor(area) {
  const { html, isLossless } = sanitize(area.value)
  const labels = JSON.parse(area.dataset.labels)
  const field = area.closest('.field')
  const name = createElement('div', { id: 'description-name', textContent: area.labels[0].textContent })
  const editor = createElement('div', { className: 'editor', role: 'textbox', ariaMultiLine: 'true' })
  editor.contentEditable = 'true'
  editor.setAttribute('aria-labelledby', name.id)
  editor.innerHTML = html
  // Start an empty editor with a paragraph, because browsers do not wrap the first typed line in one.
  editor.addEventListener('focus', () => {
    if (editor.innerHTML !== '') return
    editor.innerHTML = '<p><br></p>'
    getSelection().collapse(editor.firstChild, 0)
  })
  editor.addEventListener('input', () => {
    const isEmpty = editor.textContent.trim() === '' && editor.querySelector('img') === null
    area.value = isEmpty ? '' : editor.innerHTML
  })
  editor.addEventListener('paste', (event) => {
    const pasted = event.clipboardData.getData('text/html')
    if (pasted === '') return
    event.preventDefault()
    document.execCommand('insertHTML', false, sanitize(pasted).html)
  })
  const bar = createElement('div', { className: 'tools chips', role: 'toolbar', ariaLabel: labels.toolbar })
  const show = (isRich) => {
    field.hidden = isRich
    name.hidden = !isRich
    editor.hidden = !isRich
    for (const button of bar.querySelectorAll('button:not(.html)')) button.disabled = !isRich
    source.setAttribute('aria-pressed', String(!isRich))
  }
  for (const [text, key, command, value] of tools)
    bar.append(toolButton(text, labels[key], () => document.execCommand(command, false, value)))
  const source = toolButton('HTML', labels.source, () => {
    if (!field.hidden) editor.innerHTML = sanitize(area.value).html
    show(!field.hidden)
  })
  source.className = 'html'
  bar.append(source)
  field.before(name, bar, editor)
  document.execCommand('defaultParagraphSeparator', false, 'p')
  // Start in the HTML view if the description has markup that the editor would drop on the first keystroke.
  show(isLossless)
}

for (const area of document.querySelectorAll('textarea.rich')) attachEditor(area)
