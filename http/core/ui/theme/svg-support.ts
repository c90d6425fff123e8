/**
 * Finds what browsers draw and librsvg does not. It skips such parts without an error, which leaves a shape
 * black or a picture missing.
 */

import { openSync, type Font } from 'fontkit'
import { DomUtils } from 'htmlparser2'
import sharp from 'sharp'

type Element = ReturnType<typeof DomUtils.findAll>[number]
type Declaration = readonly [property: string, value: string]

const colorProperty = /^(fill|stroke|((stop|flood)-)?color)$/
/** A reference inside the file, or the first bytes of a PNG or JPEG file in Base64. */
const drawableImage = /^(#|data:image\/(png;base64,\s*iVBOR|jpeg;base64,\s*\/9j\/))/

/** Returns the name of an element without its namespace prefix. */
export function getLocalName({ name }: Element): string {
  return name.replace(/^.*:/, '')
}

function stripComments(css: string): string {
  return css.replaceAll(/\/\*.*?\*\//gs, '')
}

function parseDeclarations(block = ''): Declaration[] {
  const matches = stripComments(block).matchAll(/(?:^|;)\s*([\w-]+)\s*:([^;]+)/g)
  return Array.from(matches, ([, property, value]) => [property!.toLowerCase(), value!.trim()])
}

/** Asks the renderer, by drawing one pixel that keeps an inherited color if it skips the value. */
async function isKnownColor(value: string): Promise<boolean> {
  // A gradient exists only in its file, and `inherit` would look like a skipped value.
  if (/^(url\(|inherit|unset|$)/i.test(value)) return true
  const rect = `<rect width="1" height="1" style="fill:${value.replaceAll(/["<&]/g, '?')}"/>`
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1" fill="#01fe03">${rect}</svg>`
  return (await sharp(Buffer.from(svg)).raw().toBuffer()).toString('hex') !== '01fe03ff'
}

/** Returns an unknown color that has no fallback in its element or rule. */
async function findColor(blocks: readonly Declaration[][]): Promise<string | undefined> {
  const known = new Map<string, Promise<boolean>>()
  for (const block of blocks) {
    const colors = block.filter(([property]) => colorProperty.test(property))
    for (const declarations of Map.groupBy(colors, ([property]) => property).values()) {
      const values = declarations.map(([, value]) => value)
      const results = await Promise.all(values.map((one) => known.getOrInsertComputed(one, isKnownColor)))
      const hasFallback = values.some((value, index) => results[index] && value !== 'none')
      if (results.includes(false) && !hasFallback) return values[results.indexOf(false)]
    }
  }
  return undefined
}

/** librsvg computes no values, takes only a color's fallback from a variable, and has no CSS boxes. */
function findDeclaration(declarations: readonly Declaration[]): string | undefined {
  const defined = new Set(declarations.map(([property]) => property))
  const isSkipped = ([property, value]: Declaration): boolean =>
    defined.has(/var\(\s*([\w-]+)/.exec(value.toLowerCase())?.[1] ?? '') ||
    (!colorProperty.test(property) && /\b(var|calc|min|max|clamp|(ok)?l(ab|ch))\(/.test(value)) ||
    (/^(background(-color|-image)?|transform-origin|translate|clip-path)$/.test(property) &&
      !/^(none|transparent|url\(|(0(px)? ?)+$)/.test(value))
  return declarations.find(isSkipped)?.join(': ')
}

/** Returns the head of a rule with rules inside, such as `@layer`. Print needs no dark mode or animation. */
function findNestedRule(css: string): string | undefined {
  const heads = Array.from(css.matchAll(/(?<=^|[{};])([^{};]*)\{(?=[^{}]*\{)/g), ([, head]) => head!.trim())
  return heads.find((head) => !/keyframes|reduced-motion|prefers-color-scheme\s*:\s*dark/.test(head))
}

function isSkippedElement(element: Element): boolean {
  const name = getLocalName(element)
  const { href = element.attribs['xlink:href'] ?? '' } = element.attribs
  if (name === 'image' || name === 'feImage') return !drawableImage.test(href)
  // In a switch, the next element is its fallback.
  if (name === 'foreignObject') return (element.parent as Element).name !== 'switch'
  return name === 'textPath'
}

function findCharacter(text: string, fontPath: string): string | undefined {
  const font = openSync(fontPath) as Font
  const visible = text.match(/[^\s\p{Default_Ignorable_Code_Point}]/gu)
  return visible?.find((character) => !font.hasGlyphForCodePoint(character.codePointAt(0)!))
}

/** Returns a part that would be drawn wrongly, such as `<textPath>`, given all elements of a file. */
export async function findUnsupported(elements: Element[], fontPath: string): Promise<string | undefined> {
  const readAll = (name: string): string =>
    DomUtils.textContent(elements.filter((element) => getLocalName(element) === name))
  const css = stripComments(readAll('style'))
  // The attribute `fill` of an animation is no color.
  const shapes = elements.filter((element) => !/^(animate|set$)/.test(getLocalName(element)))
  const blocks = [
    ...shapes.map(({ attribs }) => [...Object.entries(attribs), ...parseDeclarations(attribs['style'])]),
    ...Array.from(css.matchAll(/\{([^{}]*)\}/g), ([, block]) => parseDeclarations(block)),
  ]
  const skipped = elements.find(isSkippedElement)
  return (
    (skipped && `<${skipped.name}>`) ??
    findNestedRule(css) ??
    /:(is|where|has)\(|(?<=[{;\s])(rotate|scale)\s*:/.exec(css)?.[0] ??
    findDeclaration(blocks.flat()) ??
    findCharacter(readAll('text'), fontPath) ??
    (await findColor(blocks))
  )
}
