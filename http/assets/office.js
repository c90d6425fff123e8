/* Shortcuts for the back office. Every page works without this file, too. */

// ---------------------------------------------------------------- ticking rows

for (const list of document.querySelectorAll('form.picking')) {
  const all = list.querySelector('.pick-all')
  const boxes = [...list.querySelectorAll('tbody input[type=checkbox]')]
  const count = list.querySelector('.count')
  let last = null
  const tell = () => {
    const ticked = boxes.filter(({ checked }) => checked).length
    if (count !== null) count.textContent = ticked === 0 ? '' : `${ticked} ticked`
    if (all === null) return
    all.checked = ticked > 0 && ticked === boxes.length
    all.indeterminate = ticked > 0 && ticked < boxes.length
  }
  if (all !== null) {
    all.hidden = false
    all.addEventListener('change', () => {
      for (const box of boxes) box.checked = all.checked
      tell()
    })
  }
  list.addEventListener('click', ({ target, shiftKey }) => {
    const place = boxes.indexOf(target)
    if (place === -1) return
    if (shiftKey && last !== null)
      for (const box of boxes.slice(Math.min(place, last), Math.max(place, last)))
        box.checked = target.checked
    last = place
    tell()
  })
  tell()
  // After Back, the browser ticks the boxes again later than this script runs.
  addEventListener('pageshow', tell)
}

// ---------------------------------------------------------------- keys and buttons

addEventListener('keydown', (event) => {
  const isTyping = event.target.matches?.('input, textarea, select, [contenteditable]') === true
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey || event.altKey) return
  event.preventDefault()
  document.querySelector('.office-bar [type=search]')?.focus()
})

for (const button of document.querySelectorAll('button.print')) {
  button.hidden = false
  button.addEventListener('click', () => print())
}

// ---------------------------------------------------------------- descriptions

/** The tags that the shop keeps in a description (page/format.ts). */
const shown = new Set(
  'P BR UL OL LI B STRONG I EM U S H2 H3 H4 H5 H6 BLOCKQUOTE CODE PRE TABLE THEAD TBODY TR TH TD A SPAN DIV HR'.split(
    ' ',
  ),
)

/** A copy without other elements and attributes. A document that is only parsed runs nothing and loads nothing. */
function clean(html) {
  const { body } = new DOMParser().parseFromString(html, 'text/html')
  let isWhole = true
  for (const element of body.querySelectorAll('*')) {
    if (!shown.has(element.tagName)) {
      const isText = !['SCRIPT', 'STYLE', 'TEMPLATE'].includes(element.tagName)
      isWhole &&= !isText
      if (isText) element.replaceWith(...element.childNodes)
      else element.remove()
      continue
    }
    for (const { name, value } of Array.from(element.attributes)) {
      const isKept =
        ['colspan', 'rowspan'].includes(name) || (name === 'href' && /^(https?:|mailto:|\/)/i.test(value))
      if (!isKept) element.removeAttribute(name)
    }
  }
  return { html: body.innerHTML, isWhole }
}

const tools = [
  ['B', 'Bold', 'bold'],
  ['I', 'Italic', 'italic'],
  ['H', 'Heading', 'formatBlock', 'h3'],
  ['¶', 'Paragraph', 'formatBlock', 'p'],
  ['•', 'List', 'insertUnorderedList'],
  ['1.', 'List with numbers: 1., 2., 3.', 'insertOrderedList'],
  ['⌫', 'Without format', 'removeFormat'],
]

function toolButton(text, title, run) {
  const button = document.createElement('button')
  button.type = 'button'
  button.textContent = text
  button.title = title
  button.setAttribute('aria-label', title)
  // The text keeps its selection.
  button.addEventListener('mousedown', (event) => event.preventDefault())
  button.addEventListener('click', run)
  return button
}

/** Shows the description as the shop does. The text area behind it is what is sent, and what HTML is typed into. */
function enrich(area) {
  const { html, isWhole } = clean(area.value)
  const field = area.closest('.field')
  const editor = document.createElement('div')
  editor.className = 'editor'
  editor.contentEditable = 'true'
  editor.setAttribute('role', 'textbox')
  editor.setAttribute('aria-multiline', 'true')
  editor.setAttribute('aria-labelledby', 'description-name')
  editor.innerHTML = html
  // Browsers put the first line into no paragraph by themselves.
  editor.addEventListener('focus', () => {
    if (editor.innerHTML !== '') return
    editor.innerHTML = '<p><br></p>'
    getSelection().collapse(editor.firstChild, 0)
  })
  editor.addEventListener('input', () => {
    area.value = editor.textContent.trim() === '' ? '' : editor.innerHTML
  })
  editor.addEventListener('paste', (event) => {
    const pasted = event.clipboardData.getData('text/html')
    if (pasted === '') return
    event.preventDefault()
    document.execCommand('insertHTML', false, clean(pasted).html)
  })
  const bar = document.createElement('div')
  bar.className = 'tools'
  bar.setAttribute('role', 'toolbar')
  bar.setAttribute('aria-label', 'Format')
  const show = (isRich) => {
    field.hidden = isRich
    name.hidden = !isRich
    editor.hidden = !isRich
    for (const button of bar.querySelectorAll('button:not(.html)')) button.disabled = !isRich
    source.setAttribute('aria-pressed', String(!isRich))
  }
  for (const [text, title, command, value] of tools)
    bar.append(toolButton(text, title, () => document.execCommand(command, false, value)))
  const source = toolButton('HTML', 'Edit as HTML', () => {
    if (!field.hidden) editor.innerHTML = clean(area.value).html
    show(!field.hidden)
  })
  source.className = 'html'
  bar.append(source)
  const name = document.createElement('div')
  name.id = 'description-name'
  name.textContent = field.querySelector('label').textContent
  field.before(name, bar, editor)
  document.execCommand('defaultParagraphSeparator', false, 'p')
  // The first key would delete everything that the editor can't show.
  show(isWhole)
}

for (const area of document.querySelectorAll('textarea.rich')) enrich(area)
