import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { drawingOf } from '../../../http/pictures/drawings/drawing.ts'
import { drawingUrl } from '../../../http/page/picture.ts'
import { root } from '../../repository/sources.ts'

const parcel = drawingOf('Xyz').slice(-200)

test('every product of the sample catalog has a drawing, and hardly two are alike', () => {
  const rows = parse<{ [column: string]: string }>(readFileSync(join(root, 'scripts/sample-catalog.csv')), {
    columns: true,
  })
  const products = rows.filter(({ Title }) => Title !== '')
  for (const { Title = '', 'Image Src': src } of products) {
    expect([Title, drawingOf(Title).endsWith(parcel)]).toEqual([Title, false])
    expect(['', drawingUrl(Title)]).toContain(src)
  }
  const drawings = new Set(products.map(({ Title = '' }) => drawingOf(Title)))
  expect(drawings.size).toBeGreaterThan(products.length * 0.98)
})

test('a thing is known by its last word, in one or many', () => {
  const shape = (name: string): string => drawingOf(name).split('M0 236h400v64H0z').at(-1) ?? ''
  expect(shape('Two Blue Backpacks')).toBe(shape('Hiking Backpack'))
  expect(shape('Tea Towel')).toBe(shape('Bath Towel'))
  expect(shape('Dresses')).toBe(shape('Summer dress'))
  // A name that is not understood gets the parcel.
  expect(new Set(['Hiking Backpack', 'Bath Towel', 'Summer dress', 'Xyz'].map(shape)).size).toBe(4)
})

test('nothing of a name gets into its drawing', () => {
  for (const name of ['<script>alert(1)</script>', '', '"/><x', 'a'.repeat(10_000), '\u0000', '😀'])
    expect(drawingOf(name)).not.toMatch(/script|alert|<x|aaa/)
})
