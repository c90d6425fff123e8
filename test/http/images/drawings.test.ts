import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { drawingOf } from '../../../http/images/drawings/drawing.ts'
import { placeholderUrl } from '../../../http/ui/image.ts'
import { root } from '../../repository/sources.ts'

const parcel = drawingOf('Xyz').slice(-200)

test('every sample product has a placeholder, and nearly all are distinct', () => {
  const rows = parse<{ [column: string]: string }>(readFileSync(join(root, 'scripts/sample-catalog.csv')), {
    columns: true,
  })
  const products = rows.filter(({ Title }) => Title !== '')
  for (const { Title = '', 'Image Src': src } of products) {
    expect([Title, drawingOf(Title).endsWith(parcel)]).toEqual([Title, false])
    expect(['', placeholderUrl(Title)]).toContain(src)
  }
  const drawings = new Set(products.map(({ Title = '' }) => drawingOf(Title)))
  expect(drawings.size).toBeGreaterThan(products.length * 0.98)
})

test('the shape is chosen by the last word, singular or plural', () => {
  const shape = (name: string): string => drawingOf(name).split('M0 236h400v64H0z').at(-1) ?? ''
  expect(shape('Two Blue Backpacks')).toBe(shape('Hiking Backpack'))
  expect(shape('Tea Towel')).toBe(shape('Bath Towel'))
  expect(shape('Dresses')).toBe(shape('Summer dress'))
  // An unrecognized name gets the parcel shape.
  expect(new Set(['Hiking Backpack', 'Bath Towel', 'Summer dress', 'Xyz'].map(shape)).size).toBe(4)
})

test('no text from the name is injected into the SVG', () => {
  for (const name of ['<script>alert(1)</script>', '', '"/><x', 'a'.repeat(10_000), '\u0000', '😀'])
    expect(drawingOf(name)).not.toMatch(/script|alert|<x|aaa/)
})
