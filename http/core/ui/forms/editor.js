/** Progressive enhancement that adds a rich-text editor to each textarea with the class `rich`. */

/** The tags that the editor keeps. None of them runs a script or embeds a page. */
const allowedTags = new Set(
  `P BR UL OL LI B STRONG I EM U S H2 H3 H4 H5 H6 BLOCKQUOTE CODE PRE TABLE THEAD TBODY TR TH TD A SPAN DIV
  HR IMG SUB SUP DEL INS MARK DL DT DD CAPTION TFOOT FIGURE FIGCAPTION H1 FONT CENTER SMALL STRIKE SECTION
  ARTICLE COLGROUP COL ABBR CITE Q WBR`.split(/\s+/),
)

/**
 * The texts in the textarea's `data-labels`.
 * @typedef {'bold' | 'italic' | 'heading' | 'paragraph' | 'bullets' | 'numbers' | 'clear'} Format
 * @typedef {Format | 'link' | 'image' | 'source'} Tool
 * @typedef {'linkPrompt' | 'altPrompt' | 'uploading' | 'failed'} Prompt
 * @typedef {Record<Tool | Prompt | 'toolbar', string>} Labels
 */

/** The cast is safe, because `getSelection` returns null only in a hidden frame. */
const selection = /** @type {Selection} */ (getSelection())

/**
 * The prefix that disables an attribute while it is in the editor: `style` becomes `data-kept-style`.
 * `readEditor` removes the prefix again.
 */
const keptPrefix = 'data-kept-'

/**
 * Returns HTML that is safe to put into the editor. `isLossless` is false if an element had to be removed.
 *
 * Elements outside `allowedTags` are replaced by their content. Unsupported attributes get `keptPrefix`, or
 * are removed if `keepsAttributes` is false. Parsing with DOMParser is safe: it runs no scripts and loads no
 * resources.
 * @param {string} html
 */
function sanitize(html, keepsAttributes = true) {
  // Rename `style` attributes before parsing. Even in DOMParser, an inline style would be reported as a
  // Content Security Policy violation.
  const inert = html.replace(/<[a-z][^<>]*>/gi, (tag) => tag.replace(/\s(?=style\s*=)/gi, ` ${keptPrefix}`))
  const { body } = new DOMParser().parseFromString(`<body>${inert}`, 'text/html')
  let isLossless = true
  for (const element of body.querySelectorAll('*')) {
    if (!allowedTags.has(element.tagName)) {
      isLossless &&= element.tagName === 'META'
      if (['SCRIPT', 'STYLE', 'TEMPLATE'].includes(element.tagName)) element.remove()
      else element.replaceWith(...element.childNodes)
      continue
    }
    for (const { name, value } of Array.from(element.attributes)) {
      const isAllowed =
        /^(colspan|rowspan|scope|start|alt|width|height|align)$/.test(name) ||
        (/^(href|src)$/.test(name) && /^(https?:|mailto:|tel:|\/)/i.test(value))
      if (isAllowed) continue
      element.removeAttribute(name)
      if (keepsAttributes && /^(?!on)[\w:-]+$/.test(name))
        element.setAttribute(name.startsWith(keptPrefix) ? name : keptPrefix + name, value)
    }
  }
  return { html: body.innerHTML, isLossless }
}

/**
 * Returns the editor's HTML, with the attributes that `sanitize` disabled restored.
 * @param {HTMLElement} editor
 */
const readEditor = (editor) =>
  editor.innerHTML.replace(/<[a-z][^<>]*>/gi, (tag) => tag.replaceAll(` ${keptPrefix}`, ' '))

/**
 * Completes what people type for a link, such as `example.org` or an email address.
 * @param {string} typed
 */
function toHref(typed) {
  if (/^(https?:|mailto:|tel:|\/)/i.test(typed)) return typed
  return /^[^/]+@/.test(typed) ? `mailto:${typed}` : `https://${typed}`
}

/**
 * Puts the cursor into the editor, at the end unless it is there already.
 * @param {HTMLElement} editor
 */
function focusEditor(editor) {
  const isInside = editor.contains(selection.anchorNode)
  editor.focus()
  if (isInside) return
  selection.selectAllChildren(editor.lastElementChild?.matches('p') ? editor.lastElementChild : editor)
  selection.collapseToEnd()
}

/**
 * @param {HTMLElement} editor
 * @param {Labels} labels
 */
function editLink(editor, labels) {
  focusEditor(editor)
  const link = selection.anchorNode?.parentElement?.closest('a')
  const typed = prompt(labels.linkPrompt, link?.getAttribute('href') ?? '')?.trim()
  if (typed === undefined) return
  if (link) selection.selectAllChildren(link)
  link?.removeAttribute(`${keptPrefix}href`)
  document.execCommand(typed === '' ? 'unlink' : 'createLink', false, toHref(typed))
}

/**
 * Returns the URL of an uploaded image.
 * @param {File} file
 * @throws with the server's reason, if it gave one
 */
async function uploadImage(file) {
  const headers = { 'Content-Type': file.type || 'application/octet-stream' }
  const response = await fetch('/admin/pictures', { method: 'POST', body: file, headers, redirect: 'error' })
  if (response.status !== 201) throw new Error('upload refused', { cause: (await response.json()).detail })
  const row = new DOMParser().parseFromString(await response.text(), 'text/html')
  return /** @type {HTMLInputElement} */ (row.querySelector('[name$=".src"]')).value
}

/**
 * Asks for a file, uploads it, and inserts it at the cursor. `status` shows the progress.
 * @param {HTMLElement} editor
 * @param {Labels} labels
 * @param {HTMLElement} status
 */
function insertImage(editor, labels, status) {
  focusEditor(editor)
  const range = selection.getRangeAt(0).cloneRange()
  const chooser = createElement('input', { type: 'file', accept: 'image/*' })
  const insertChosen = async () => {
    const file = chooser.files?.[0]
    if (file === undefined) return
    const uploading = new AbortController()
    editor.closest('form')?.addEventListener('submit', (event) => event.preventDefault(), {
      capture: true,
      signal: uploading.signal,
    })
    status.textContent = labels.uploading
    try {
      const image = createElement('img', {
        src: await uploadImage(file),
        alt: prompt(labels.altPrompt) ?? '',
      })
      // Insert the node directly, because `execCommand('insertHTML')` would add inline styles, which the
      // Content Security Policy forbids.
      range.insertNode(image)
      editor.dispatchEvent(new Event('input', { bubbles: true }))
      status.textContent = ''
    } catch (error) {
      status.textContent = `${labels.failed} ${/** @type {{ cause?: string }} */ (error).cause ?? ''}`
    }
    uploading.abort()
  }
  chooser.addEventListener('change', () => void insertChosen())
  chooser.click()
}

/**
 * The tools that run a command of the browser. A tool's name selects its icon and its label.
 * @type {[name: Tool, command: string, value?: string][]}
 */
const tools = [
  ['bold', 'bold'],
  ['italic', 'italic'],
  ['heading', 'formatBlock', 'h3'],
  ['paragraph', 'formatBlock', 'p'],
  ['bullets', 'insertUnorderedList'],
  ['numbers', 'insertOrderedList'],
]

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @returns {HTMLElementTagNameMap[Tag]}
 */
const createElement = (tag, properties) => Object.assign(document.createElement(tag), properties)

/**
 * @param {Tool} name
 * @param {Labels} labels
 * @param {() => void} run
 */
function toolButton(name, labels, run) {
  const button = createElement('button', {
    type: 'button',
    className: `icon-button ${name}-tool`,
    title: labels[name],
    ariaLabel: labels[name],
  })
  // Prevents the click from clearing the editor's selection.
  button.addEventListener('mousedown', (event) => event.preventDefault())
  button.addEventListener('click', run)
  return button
}

/** @param {ClipboardEvent} event */
function pasteSanitized(event) {
  const pasted = event.clipboardData?.getData('text/html')
  if (!pasted) return
  event.preventDefault()
  document.execCommand('insertHTML', false, sanitize(pasted, false).html)
}

/**
 * Adds a rich-text editor in front of a textarea. The textarea remains the submitted field and serves as the
 * HTML source view.
 * @param {HTMLTextAreaElement} area
 */
function attachEditor(area) {
  const { html, isLossless } = sanitize(area.value)
  const labels = /** @type {Labels} */ (JSON.parse(area.dataset.labels ?? ''))
  const field = /** @type {HTMLElement} */ (area.closest('.field'))
  const name = createElement('div', { id: `${area.id}-name`, className: 'editor-name' })
  name.append(...(area.labels[0]?.cloneNode(true).childNodes ?? []))
  const editor = createElement('div', { className: 'editor', role: 'textbox', ariaMultiLine: 'true' })
  editor.contentEditable = 'true'
  editor.setAttribute('aria-labelledby', name.id)
  editor.innerHTML = html
  // Start an empty editor with a paragraph, because browsers do not wrap the first typed line in one.
  editor.addEventListener('focus', () => {
    if (editor.innerHTML !== '') return
    editor.innerHTML = '<p><br></p>'
    selection.collapse(editor.firstChild, 0)
  })
  editor.addEventListener('input', () => {
    const isEmpty = editor.textContent.trim() === '' && editor.querySelector('img') === null
    area.value = isEmpty ? '' : readEditor(editor)
  })
  editor.addEventListener('paste', pasteSanitized)
  const bar = createElement('div', { className: 'tools chips', role: 'toolbar', ariaLabel: labels.toolbar })
  /** @param {boolean} isRich */
  const show = (isRich) => {
    field.hidden = isRich
    name.hidden = !isRich
    editor.hidden = !isRich
    for (const button of bar.querySelectorAll('button:not(.source-tool)')) button.disabled = !isRich
    source.setAttribute('aria-pressed', String(!isRich))
  }
  for (const [tool, command, value] of tools)
    bar.append(toolButton(tool, labels, () => document.execCommand(command, false, value)))
  const status = createElement('small', { role: 'status', className: 'subline' })
  bar.append(
    toolButton('link', labels, () => editLink(editor, labels)),
    toolButton('image', labels, () => insertImage(editor, labels, status)),
    toolButton('clear', labels, () => document.execCommand('removeFormat')),
  )
  const source = toolButton('source', labels, () => {
    if (!field.hidden) editor.innerHTML = sanitize(area.value).html
    show(!field.hidden)
  })
  bar.append(source)
  field.before(name, bar, status, editor)
  document.execCommand('defaultParagraphSeparator', false, 'p')
  // Start in the HTML view if the description has markup that the editor would drop on the first keystroke.
  show(isLossless)
}

for (const area of document.querySelectorAll('textarea.rich')) attachEditor(area)
