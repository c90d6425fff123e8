import { DomUtils, parseDocument } from 'htmlparser2'
import sharp from 'sharp'
import { expect, test } from 'vitest'
import { toPixelFile, withPixelLogos } from '../../../../../http/core/ui/theme/logo.ts'
import { findUnsupported } from '../../../../../http/core/ui/theme/svg-support.ts'
import {
  createBrowserOnlyContents,
  isRed,
  redContents,
  toSvg,
  toSvgLogo,
} from '../../../../fixtures/logos.ts'

const draw = async (content: string) => sharp(await toPixelFile(toSvgLogo(toSvg('', content))))

test('a style attribute overrules a class', async () => {
  const image = await draw(
    '<style>.a{fill:red}</style><rect class="a" style="fill:blue" width="90" height="30"/>',
  )
  expect([...(await image.raw().toBuffer()).subarray(0, 4)]).toEqual([0, 0, 255, 255])
})

test('text in a font that Souk lacks keeps its size, and is not cut off', async () => {
  const image = await draw('<text y="22" style="font: bold 24px Narrow">Kiln and Loom</text>')
  const { width, height } = await image.metadata()
  // The text is about twice as wide as the view box.
  expect(width / height).toBeGreaterThan(6)
  const { channels } = await sharp(
    await image.extract({ left: width - 30, top: 0, width: 30, height }).toBuffer(),
  ).stats()
  expect(channels[3]?.max).toBe(255)
})

test('a logo that draws nothing is refused at its field, unless the shop has it already', async () => {
  const logos = { darkLogo: toSvgLogo(toSvg('', '')) }
  await expect(withPixelLogos(logos, {})).rejects.toMatchObject({ data: { errors: [{ path: 'darkLogo' }] } })
  expect(await withPixelLogos(logos, logos)).toEqual(logos)
})

const hasStyleSheet = ([, content]: [string, string]): boolean => content.includes('<style>')

test.for(Object.entries(redContents).filter(hasStyleSheet))('%s keeps its color', async ([, content]) => {
  expect(await isRed(await toPixelFile(toSvgLogo(toSvg('', content))))).toBe(true)
})

// Draw all these shapes side by side in one logo, because each drawing starts a process. A shape with a
// style sheet needs a logo of its own, because the style sheet would also color the other shapes.
test('shapes without a style sheet keep their colors', async () => {
  const shapes = Object.entries(redContents).filter((entry) => !hasStyleSheet(entry))
  const stripes = shapes.map(
    ([, content], index) =>
      `<g transform="scale(${1 / shapes.length} 1) translate(${90 * index})">${content}</g>`,
  )
  const image = await draw(stripes.join(''))
  const size = await image.metadata()
  const width = Math.floor(size.width / shapes.length)
  for (const [index, [name]] of shapes.entries()) {
    const stripe = image.clone().extract({ left: index * width, top: 0, width, height: size.height })
    expect(await isRed(await stripe.toBuffer()), name).toBe(true)
  }
})

const browserOnly = Object.entries(await createBrowserOnlyContents())
/**
 * Returns whether detecting an unsupported part of a logo needs the renderer or the font. Only the process
 * that draws logos loads those.
 */
const needsProcess = ([part]: [string, string]): boolean => ['oklch', 'color-mix', '窯'].includes(part)

test.for(browserOnly.filter(needsProcess))('%s is refused by name', async ([part, content]) => {
  await expect(withPixelLogos({ logo: toSvgLogo(toSvg('', content)) }, {})).rejects.toThrow(part)
})

test.for(browserOnly.filter((entry) => !needsProcess(entry)))(
  '%s is unsupported',
  async ([part, content]) => {
    const { children } = parseDocument(toSvg('', content), { xmlMode: true })
    const elements = DomUtils.findAll(() => true, children)
    expect(await findUnsupported(elements, 'unused.ttf')).toContain(part)
  },
)

test('a logo can’t include a file of the host', async () => {
  const include = `<include xmlns="http://www.w3.org/2001/XInclude" parse="text" href="${import.meta.url}"/>`
  await expect(draw(`<text y="20">${include}</text>`)).rejects.toThrow('damaged or empty')
})
