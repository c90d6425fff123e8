/**
 * Recognizes the scans of a barcode scanner, which is a keyboard that types fast and ends each code with Enter or Tab.
 * On a page with a `scanBar`, a scan is taken out of whatever field has the focus, and is used or refused. See
 * README.md.
 */

/**
 * @typedef {object} Scan
 * @property {string} code
 * @property {string | undefined} other The code in the other keyboard layout, if a sign or a digit differs there.
 * @property {HTMLInputElement} [field] The field that the scan was taken out of, unless it is the scan field.
 *
 * @typedef {object} ScanHandler
 * @property {(scan: Scan) => void} use Uses a scan, or refuses it with `reportScan`.
 * @property {(code: string) => boolean} [isKnown] Recognizes the codes of a scanner that types slowly.
 * @property {(field: HTMLInputElement) => void} [enter] Is called if a person ends another field with Enter.
 *
 * @typedef {{ text: string, usText: string, atMs: number, before: string }} ScanKey
 */

export const scanInput = document.querySelector('input#scan')
export const scanStatus = document.querySelector('#scan-status')
const isScanBarQuiet = document.querySelector('.scan-bar.quiet') !== null
export const slipPattern = /^S-\d{6,}$/i

/** A longer pause ends a run of keys. Nobody gets from the keyboard to the scanner's trigger that fast. */
const scanPauseMs = 300
/** The longest usual gap between a scanner's keys. A fast typist needs twice as long. */
const scanGapMs = 40
/** A shorter text that was typed slowly is no scan, even if it is a known code. It may be a quantity. */
const slowScanLengthMin = 4
/** The length of the shortest barcode on goods. Nobody types a quantity that long. */
const barcodeLengthMin = 8
const scanKeysMax = 1_000
const scanLayoutKey = 'souk-scanner'

/** The characters of the US layout's keys other than letters, without and with Shift. */
const usLayout = new Map([
  ...Array.from(')!@#$%^&*(', (sign, digit) => /** @type {const} */ ([`Digit${digit}`, `${digit}${sign}`])),
  ...Object.entries({ Minus: '-_', Equal: '=+', Period: '.>', Comma: ',<', Slash: '/?', Semicolon: ';:' }),
  ...Object.entries({
    Quote: `'"`,
    BracketLeft: '[{',
    BracketRight: ']}',
    Backslash: '\\|',
    Backquote: '`~',
  }),
])

/** @type {ScanHandler} */
let scanHandler = { use: ({ code }) => reportScan('unused', code) }
/** @type {ScanKey[]} The keys since the last one that ended or edited a text. */
let scanKeys = []
/** @type {((number: string) => void) | undefined} */
let slipHandler

/**
 * Sets what the page does with its scans. Without a handler, it refuses them.
 * @param {ScanHandler} handler
 */
export function handleScans(handler) {
  scanHandler = handler
}

/**
 * Sets what the pages without a `scanBar` do with a packing slip. They leave other codes to their fields.
 * @param {(number: string) => void} handler
 */
export function handleSlips(handler) {
  slipHandler = handler
}

function buzz() {
  navigator.vibrate?.(400)
  const audio = new AudioContext()
  const tone = new OscillatorNode(audio, { type: 'square', frequency: 180 })
  tone.connect(audio.destination)
  tone.addEventListener('ended', () => void audio.close())
  tone.start()
  tone.stop(0.4)
}

/**
 * Shows the translated message in the `data-NAME` attribute of the status line, after its `subject`.
 * Without `isAccepted`, it also sounds a buzzer.
 * @param {string} name
 */
export function reportScan(name, subject = '', isAccepted = false) {
  if (scanStatus === null) return
  scanStatus.textContent = `${subject} ${scanStatus.dataset[name]}`
  scanStatus.className = isAccepted ? 'notice done' : 'notice refused'
  if (!isAccepted) buzz()
}

/** Notes that a scan's `other` reading was the right one, so that the next scans are read in that layout. */
export function switchScanLayout() {
  localStorage[scanLayoutKey] = localStorage[scanLayoutKey] ? '' : 'us'
}

/** @param {KeyboardEvent} event */
function toUsText({ code, key, shiftKey }) {
  const letter = /^Key(.)/.exec(code)?.[1]
  if (letter !== undefined) return shiftKey || /\p{Lu}/u.test(key) ? letter : letter.toLowerCase()
  return usLayout.get(code)?.[Number(shiftKey)] ?? key
}

/** @param {readonly ScanKey[]} keys */
const joinTyped = (keys) => keys.map(({ text }) => text).join('')
/** @param {readonly ScanKey[]} keys */
const joinUsTyped = (keys) => keys.map(({ usText }) => usText).join('')

/**
 * Returns the scan that the keys spell. A scanner sends the keys of the US layout by default, so a German computer
 * types `Sß000123` for `S-000123`. Each slip shows whether the layouts differ. Only if they do are the next codes read
 * from their keys, because a guess could mistake `TEE-Y` for `TEE-Z`.
 * @param {readonly ScanKey[]} keys
 * @returns {Scan}
 */
function readScan(keys) {
  const [text, usText] = [joinTyped(keys).trim(), joinUsTyped(keys).trim()]
  if (slipPattern.test(text)) localStorage[scanLayoutKey] = ''
  else if (slipPattern.test(usText)) localStorage[scanLayoutKey] = 'us'
  const [code, other] = localStorage[scanLayoutKey] ? [usText, text] : [text, usText]
  const isTelling = code.replaceAll(/[a-z]/gi, '') !== other.replaceAll(/[a-z]/gi, '')
  return { code, other: isTelling ? other : undefined }
}

/**
 * Returns the last keys if they spell a slip's number.
 * @param {readonly ScanKey[]} keys
 */
function findSlipKeys(keys) {
  const found = /S-\d{6,}$/i.exec(joinTyped(keys)) ?? /S-\d{6,}$/i.exec(joinUsTyped(keys))
  return found ? keys.slice(-found[0].length) : undefined
}

/**
 * Returns the keys since the last pause, and whether they came as fast as a scanner's.
 * @param {readonly ScanKey[]} keys
 * @param {number} endMs
 */
function findRun(keys, endMs) {
  const gapsMs = keys.map(({ atMs }, at) => (keys[at + 1]?.atMs ?? endMs) - atMs)
  const start = gapsMs.map((gapMs) => gapMs > scanPauseMs).lastIndexOf(true) + 1
  const run = keys.slice(start)
  const fastCount = gapsMs.slice(start).filter((gapMs) => gapMs <= scanGapMs).length
  return { run, isFast: run.length > 1 && fastCount > run.length / 2 }
}

/**
 * Returns the code in the scan field. Its keys count only if they have typed all of it, and it was not pasted or edited.
 * @param {readonly ScanKey[]} keys
 * @param {string} value
 * @returns {Scan}
 */
function readScanField(keys, value) {
  const hasDeadKey = keys.some(({ text }) => text === '')
  const isTyped = hasDeadKey || joinTyped(keys).replaceAll(groupSeparator, '') === value
  return isTyped ? readScan(keys) : { code: value.trim(), other: undefined }
}

/**
 * Returns the keys of a scan that has ended in another field than the scan field, if there is one.
 * @param {readonly ScanKey[]} keys
 * @param {number} endMs
 * @param {HTMLInputElement} field
 */
function findStrayScan(keys, endMs, field) {
  const { run, isFast } = findRun(keys, endMs)
  const isKnown = [joinTyped(run), joinUsTyped(run)].some((code) => scanHandler.isKnown?.(code))
  if (isKnown && (isFast || run.length >= slowScanLengthMin)) return run
  const isNoNumber = run.length >= barcodeLengthMin || (run.length > 1 && /\p{L}/u.test(joinTyped(run)))
  return findSlipKeys(keys) ?? (isFast || (field.type === 'number' && isNoNumber) ? run : undefined)
}

/**
 * Gives a field the value that it had before a scan.
 * @param {HTMLInputElement} field
 * @param {readonly ScanKey[]} keys
 */
function takeScanOut(field, keys) {
  field.value = keys[0]?.before ?? ''
  field.dispatchEvent(new Event('input', { bubbles: true }))
}

/** @param {HTMLElement} element */
const takesText = (element) =>
  element.matches?.('textarea, input:not([type=checkbox], [type=radio], [type=file], [type=submit])') === true

/** @param {KeyboardEvent} event */
function consumeKey(event) {
  event.preventDefault()
  event.stopPropagation()
}

/** @param {KeyboardEvent} event */
function recordKey(event) {
  const { key, code, ctrlKey, metaKey, altKey, target, timeStamp: atMs } = event
  // A scanner sends GS1's separator as Ctrl and `]`.
  const isSeparator =
    key === groupSeparator || (ctrlKey && !altKey && (code === 'BracketRight' || key === ']'))
  const isText = (key.length === 1 || key === 'Dead') && !metaKey && (!ctrlKey || altKey) && !event.repeat
  if (!isSeparator && !isText) {
    if (!/^(?:Shift|Control|Alt|AltGraph|CapsLock|NumLock)$/.test(key)) scanKeys = []
    return
  }
  if (scanInput !== null && isSeparator) consumeKey(event)
  // Take the focus from a button, a checkbox or a select, which the scanner's keys would press or change.
  const isShortcut = key === ' ' || (key === '/' && isScanBarQuiet)
  if (scanInput !== null && !isShortcut && !takesText(target)) {
    event.stopPropagation()
    scanInput.focus({ preventScroll: true })
  }
  const before = /** @type {HTMLInputElement | null} */ (document.activeElement)?.value ?? ''
  const text = isSeparator ? groupSeparator : key.replace('Dead', '')
  scanKeys.push({ text, usText: isSeparator ? text : toUsText(event), atMs, before })
  scanKeys = scanKeys.slice(-scanKeysMax)
}

/** @param {Scan} scan */
function useScan(scan) {
  if (isScanBarQuiet && slipHandler !== undefined && slipPattern.test(scan.code)) slipHandler(scan.code)
  else scanHandler.use(scan)
}

/**
 * Handles the Enter or Tab after a text on a page with a `scanBar`.
 * @param {KeyboardEvent} event
 * @param {readonly ScanKey[]} keys
 * @param {HTMLInputElement} own The scan field.
 */
function endScan(event, keys, own) {
  const field = /** @type {HTMLInputElement} */ (event.target)
  const isTab = event.key === 'Tab'
  if (field === own) {
    if (isTab && own.value === '') return
    consumeKey(event)
    const scan = readScanField(keys, own.value)
    own.value = ''
    // Ignore an empty code, because some scanners send Enter twice.
    if (scan.code !== '') useScan(scan)
    return
  }
  if (!takesText(field)) return
  const stray = findStrayScan(keys, event.timeStamp, field)
  if (stray === undefined && isTab) return
  // A person's Enter does what it always does in a search, in a text of several lines, and beside a quiet bar.
  if (stray === undefined && (isScanBarQuiet || field.matches('textarea, [type=search]'))) return
  // A list's search takes a scan as it takes a typed code.
  if (isScanBarQuiet && field.type === 'search' && !findSlipKeys(keys)) return
  consumeKey(event)
  own.focus({ preventScroll: true })
  if (stray === undefined) return scanHandler.enter?.(field)
  takeScanOut(field, stray)
  useScan({ ...readScan(stray), field })
}

/**
 * Handles the Enter after a text on any other page. In a field of a form, only a scanner's slip counts.
 * @param {KeyboardEvent} event
 * @param {readonly ScanKey[]} keys
 */
function endSlip(event, keys) {
  const field = /** @type {HTMLInputElement} */ (event.target)
  const slip = findSlipKeys(keys)
  if (slip === undefined || slipHandler === undefined || field.isContentEditable) return
  const { run, isFast } = findRun(keys, event.timeStamp)
  if (takesText(field)) {
    const isSearched = field.type === 'search' && field.value === joinTyped(slip)
    if (!isSearched && !(isFast && run.length === slip.length)) return
    takeScanOut(field, slip)
  }
  consumeKey(event)
  slipHandler(readScan(slip).code)
}

addEventListener(
  'keydown',
  (event) => {
    // A browser's autofill sends an event without a key.
    if (event.key === undefined) return
    if (event.key !== 'Enter' && event.key !== 'Tab') return recordKey(event)
    const keys = scanKeys
    scanKeys = []
    if (scanInput !== null) endScan(event, keys, scanInput)
    else if (event.key === 'Enter') endSlip(event, keys)
  },
  true,
)
addEventListener('focusin', () => (scanKeys = []))

if (scanStatus?.matches('.refused')) buzz()
