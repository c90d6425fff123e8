/** Places the texts of a document on pages. Lengths are in points. */

import { sum, sumBy } from 'es-toolkit/math'
import { toQrPath } from '#http/shop/invoices/qr-path.ts'
import type { Party, Sheet, SheetRow } from '#http/shop/invoices/sheet.ts'
import type { PdfLogo, PdfRequest } from './thread.ts'
import { getLineHeight, Typesetter, type Line, type Style } from './typesetter.ts'

const margin = 56
const gap = 14
const logoBox = { width: 170, height: 56 }
const qrCodeSize = 76
const quietZone = 8
const firstColumnWidthMin = 60
const ink = '#1a1a1a'
const muted = '#5c5c5c'
const hairline = '#d4d4d4'
const plain: Style = { font: 'regular', size: 8.5, color: ink }
const small: Style = { font: 'regular', size: 7.5, color: muted }
const strong: Style = { font: 'bold', size: 10, color: ink }
const heading: Style = { font: 'bold', size: 15, color: ink }

/**
 * One cell of a row. `anchor` says whether its lines are left-aligned to start at `x`, or right-aligned to
 * end at `x`.
 */
type Cell = { readonly x: number; readonly anchor: 'start' | 'end'; readonly lines: readonly Line[] }
type Text = readonly [text: string, style: Style]

function getHeight(cells: readonly Cell[]): number {
  return Math.max(0, ...cells.map(({ lines }) => sumBy(lines, getLineHeight)))
}

/** Fills pages from top to bottom. */
class Flow {
  y = margin
  /** A callback that draws the content to repeat at the top of each new page, such as a table's header. */
  onPage = (): void => {}
  readonly pdf: PDFKit.PDFDocument
  readonly typesetter: Typesetter
  readonly right: number
  readonly #bottom: number

  constructor(pdf: PDFKit.PDFDocument) {
    this.pdf = pdf
    this.typesetter = new Typesetter(pdf)
    this.right = pdf.page.width - margin
    this.#bottom = pdf.page.height - margin - gap
  }

  /**
   * Returns a cell in which the `texts` are stacked vertically, and wrapped to fit between the x positions
   * `from` and `to`.
   */
  cell(from: number, to: number, anchor: Cell['anchor'], ...texts: readonly Text[]): Cell {
    const lines = texts.flatMap(([text, style]) => this.typesetter.wrap(text, style, to - from))
    return { x: anchor === 'start' ? from : to, anchor, lines }
  }

  /**
   * Starts a new page unless a block of this `height` fits on the current one. A block taller than half a
   * page starts on the current page anyway, and is split.
   */
  reserve(height: number): void {
    if (this.y + height > this.#bottom && height < this.#bottom / 2) this.#addPage()
  }

  /** Draws cells side by side. What does not fit continues on the next page. */
  row(cells: readonly Cell[]): void {
    this.reserve(getHeight(cells))
    const top = this.y
    const rest = cells.map((cell) => {
      let y = top
      let count = 0
      for (const line of cell.lines) {
        if (y + getLineHeight(line) > this.#bottom) break
        this.typesetter.draw(line, cell.x, y, cell.anchor)
        y += getLineHeight(line)
        count += 1
      }
      this.y = Math.max(this.y, y)
      return { ...cell, lines: cell.lines.slice(count) }
    })
    if (getHeight(rest) === 0) return
    this.#addPage()
    this.row(rest)
  }

  /** Draws a text across the full width of the page, below a vertical gap of `space` points. */
  paragraph(text: string, style: Style, space = gap / 2): void {
    if (text === '') return
    this.y += space
    this.row([this.cell(margin, this.right, 'start', [text, style])])
  }

  rule(color: string, from = margin): void {
    this.pdf
      .moveTo(from, this.y + 3)
      .lineTo(this.right, this.y + 3)
      .lineWidth(0.5)
      .stroke(color)
    this.y += 8
  }

  #addPage(): void {
    this.pdf.addPage()
    this.y = margin
    this.onPage()
  }
}

function drawLogo(pdf: PDFKit.PDFDocument, { width, height, bytes }: PdfLogo): void {
  const format = { Type: 'XObject', Subtype: 'Image', ColorSpace: 'DeviceRGB', BitsPerComponent: 8 }
  const obj = pdf.ref({ ...format, Width: width, Height: height, Filter: 'FlateDecode' })
  obj.end(bytes)
  // Draw the logo. PDFKit has no API for raw pixels, so the lines above embed them as a PDF object. `image`
  // wraps that object so that PDFKit takes it for an image that it has already embedded.
  const image = { obj, label: 'Logo', width, height } as unknown as Buffer
  pdf.image(image, margin, margin, { fit: [logoBox.width, logoBox.height] })
}

/**
 * Lays out label and value pairs as two cells side by side: one with all labels, and one with all values.
 * Blank lines are inserted where a text wraps, so that each value stays level with its label.
 */
function toFactCells(flow: Flow, rows: readonly SheetRow[], from: number, to: number): Cell[] {
  const label = { ...plain, color: muted }
  const widest = Math.max(0, ...rows.map((row) => flow.typesetter.measure(row.label, label)))
  const middle = from + Math.min(widest + 1, (to - from) / 2)
  const pairs = rows.map((row) => [
    flow.typesetter.wrap(row.label, label, middle - from),
    flow.typesetter.wrap(row.value, plain, to - middle - gap),
  ])
  return [from, middle + gap].map((x, side) => {
    const lines = pairs.flatMap((pair) => {
      const length = Math.max(...pair.map(({ length }) => length))
      return Array.from({ length: length }, (_, index) => pair[side]![index] ?? { text: '', style: plain })
    })
    return { x, anchor: 'start', lines }
  })
}

function drawHead(flow: Flow, { seller, parties, facts, title, intro }: Sheet): void {
  const middle = flow.right - 220
  flow.row([flow.cell(middle, flow.right, 'start', [seller.label, strong], [seller.lines.join('\n'), small])])
  // Start the addresses at least 150 points from the top, so that the buyer's address shows in the window of
  // an envelope.
  flow.y = Math.max(flow.y + gap, 150)
  const toTexts = ({ label, lines }: Party, index: number): Text[] => [
    [index === 0 ? label : `\n${label}`, small],
    [lines.join('\n'), plain],
  ]
  const addresses = flow.cell(margin, middle - 2 * gap, 'start', ...parties.flatMap(toTexts))
  flow.row([addresses, ...toFactCells(flow, facts, middle, flow.right)])
  flow.paragraph(title, heading, 2 * gap)
  flow.paragraph(intro, plain, 2)
}

/**
 * Draws a table from the x position `from` to the right margin. Every column but the first is as wide as its
 * content. The first column gets the remaining width, but at least `firstColumnWidthMin`.
 */
function drawTable(
  flow: Flow,
  from: number,
  heads: readonly string[],
  rows: readonly { first: Text[]; cells: readonly string[] }[],
): void {
  const widths = heads.slice(1).map((head, column) => {
    const cells = rows.map((row) => flow.typesetter.measure(row.cells[column]!, plain))
    return Math.max(Math.min(flow.typesetter.measure(head, small), 70), ...cells) + gap
  })
  const getEdge = (column: number): number => flow.right - sum(widths.slice(column))
  const left = Math.min(from, getEdge(0) - firstColumnWidthMin)
  const toCells = (first: readonly Text[], cells: readonly string[], style: Style): Cell[] => [
    flow.cell(left, getEdge(0), 'start', ...first),
    ...cells.map((text, column) =>
      flow.cell(getEdge(column) + gap / 2, getEdge(column + 1), 'end', [text, style]),
    ),
  ]
  const drawHeads = (): void => {
    flow.row(toCells([[heads[0]!, small]], heads.slice(1), small))
    flow.rule(ink, left)
  }
  flow.reserve(4 * gap)
  drawHeads()
  flow.onPage = drawHeads
  for (const { first, cells } of rows) {
    flow.row(toCells(first, cells, plain))
    flow.rule(hairline, left)
  }
  flow.onPage = () => {}
}

function drawAmounts(flow: Flow, { goods, sums, taxes }: Sheet): void {
  flow.y += gap
  const rows = goods.rows.map(({ title, sku, cells }) => ({
    first: [
      [title, plain],
      [sku, small],
    ] satisfies Text[],
    cells,
  }))
  if (rows.length > 0) drawTable(flow, margin, goods.heads, rows)
  const left = flow.right - 290
  const sumRows = sums.map(({ label, value, detail = '' }, index) => {
    const style = index === sums.length - 1 ? strong : plain
    const edge = flow.right - flow.typesetter.measure(value, style) - gap
    return [
      flow.cell(left, edge, 'start', [label, style], [detail, small]),
      flow.cell(edge, flow.right, 'end', [value, style]),
    ]
  })
  flow.reserve(sumBy(sumRows, (cells) => getHeight(cells) + 3) + gap)
  for (const cells of sumRows) {
    if (cells === sumRows.at(-1)) flow.rule(ink, left)
    else flow.y += 3
    flow.row(cells)
  }
  if (taxes.rows.length === 0) return
  flow.y += gap
  flow.reserve((taxes.rows.length + 3) * 20)
  drawTable(
    flow,
    left,
    taxes.heads,
    taxes.rows.map(([rate, ...cells]) => ({ first: [[rate!, plain]], cells })),
  )
  flow.row([flow.cell(left, flow.right, 'start', [taxes.caption, small])])
}

/** Draws the payment remarks and the bank account, with the QR code beside them. */
function drawPayment(flow: Flow, { remarks, account, qrCode }: Sheet): void {
  const left = flow.right - qrCodeSize
  const right = qrCode === null ? flow.right : left - gap
  const rows = [
    ...remarks.map((remark) => [flow.cell(margin, right, 'start', [remark, plain])]),
    toFactCells(flow, account, margin, right),
  ]
  const label = flow.cell(left, flow.right, 'start', [qrCode?.label ?? '', small])
  const codeHeight = qrCode === null ? 0 : qrCodeSize + quietZone + getHeight([label])
  flow.y += gap
  flow.reserve(codeHeight)
  flow.reserve(sumBy(rows, (cells) => getHeight(cells) + gap / 2))
  const top = flow.y
  const page = flow.pdf.page
  if (qrCode !== null) {
    const { modules } = qrCode
    flow.pdf
      .save()
      .translate(left, top)
      .scale(qrCodeSize / modules.length)
      .path(toQrPath(modules))
      .fill('#000')
      .restore()
    flow.y += qrCodeSize + quietZone
    flow.row([label])
    flow.y = top
  }
  for (const cells of rows) {
    flow.row(cells)
    flow.y += gap / 2
  }
  if (flow.pdf.page === page) flow.y = Math.max(flow.y, top + codeHeight)
}

/** Draws a document on as many pages as it needs. `pdf` must buffer its pages. */
export function drawSheet(pdf: PDFKit.PDFDocument, { sheet, logo, unprintableNotice }: PdfRequest): void {
  const flow = new Flow(pdf)
  if (logo !== null) drawLogo(pdf, logo)
  drawHead(flow, sheet)
  drawAmounts(flow, sheet)
  drawPayment(flow, sheet)
  flow.paragraph(sheet.finePrint, small, 0)
  if (flow.typesetter.hasOmitted) flow.paragraph(unprintableNotice, plain, gap)
  const { count } = pdf.bufferedPageRange()
  for (let page = 0; page < count; page += 1) {
    pdf.switchToPage(page)
    const [line] = flow.typesetter.wrap(`${sheet.title} · ${page + 1}/${count}`, small, Infinity)
    flow.typesetter.draw(line!, flow.right, pdf.page.height - margin, 'end')
  }
}
