import * as fc from 'fast-check'
import { Parser } from 'htmlparser2'
import { describe, expect, test } from 'vitest'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { findUnsupportedMarkup } from '#http/core/ui/description/unsupported.ts'

const show = (description: string): string => (safeDescription(description) as string).toString()
const link = (href: string, text: string): string => `<a href="${href}" rel="noopener nofollow">${text}</a>`
const own = `/pictures/${'a'.repeat(32)}`

describe('a description on a page', () => {
  test.each([
    '<p>Covers 2 m<sup>2</sup> of H<sub>2</sub>O.</p><dl><dt>Width</dt><dd>100</dd></dl>',
    '<p>Was <del>30.00</del> <ins>22.00</ins> <s>a</s> <u>b</u> <mark>c</mark> <small>d</small></p>',
    '<ol start="3" type="a"><li>One<ul><li lang="de">Zwei</li></ul></li></ol>',
    '<h2>Care</h2><blockquote>Soft</blockquote><figure><figcaption>A</figcaption></figure>',
    `${'<div>'.repeat(60)}<b>deep</b>${'</div>'.repeat(60)}`,
  ])('a product description keeps the supported HTML %s unchanged', (markup) => {
    expect(show(markup)).toEqual(markup)
    expect(findUnsupportedMarkup(markup)).toEqual([])
  })

  test.each([
    ['<span style="FONT-WEIGHT: 700 !important; color: red">a</span>', '<span class="text-bold">a</span>'],
    ['<p style="font-style:italic;text-align:center">a</p>', '<p class="text-italic text-center">a</p>'],
    [
      '<i style="text-decoration-line: underline line-through">a</i>',
      '<i class="text-underline text-struck">a</i>',
    ],
    [
      '<center>a</center><p align="RIGHT">b</p>',
      '<div class="text-center">a</div><p class="text-right">b</p>',
    ],
    ['<h1 id="add" class="price">a</h1><strike>b</strike>', '<h2>a</h2><s>b</s>'],
    ['<section>a</section><address>b</address>', '<div>a</div><div>b</div>'],
    ['<title>a</title><p hidden>b</p><p style="display: none">c</p><svg><text>d</text></svg>e', 'e'],
    ['<p>cut <b>off</b><a href="x', '<p>cut <b>off</b></p>'],
    [
      '<table><caption>Sizes</caption><tr><th colspan=2 width=9>EU</table>',
      '<div class="overflow-auto" tabindex="0">' +
        '<table><caption>Sizes</caption><tr><th colspan="2">EU</th></tr></table></div>',
    ],
    ['\nTea & milk\r\n1 < 2\n\n\n&euro;3\n', 'Tea &amp; milk<br />1 &lt; 2<br /><br />€3'],
    ['<b>A</b>\nB\n<ul>\n<li>C</li></ul>\nD', '<b>A</b><br />B<ul>\n<li>C</li></ul>D'],
    ['<p>A\nB</p>\nC\nD', '<p>A\nB</p>\nC\nD'],
  ])('a product description with the HTML %j is rewritten to supported markup', (markup, shown) => {
    expect(show(markup)).toBe(shown)
  })

  test.each([
    ['src="https://a.example/1.png" alt="Sizes" onerror="x()"', 'src="https://a.example/1.png" alt="Sizes"'],
    ['src=" //a.example/1.png" style="width: 80px"', 'src="https://a.example/1.png" alt="" width="80"'],
    ['src="data:image/gif;base64,R0" data-src="//a.example/1.png"', 'src="https://a.example/1.png" alt=""'],
    ['src="data:image/png;base64,iV" width="100%"', 'src="data:image/png;base64,iV" alt=""'],
    [
      `src="${own}/300x600.webp" width="100"`,
      `src="${own}/640.webp" srcset="${own}/160.webp 160w, ${own}/300.webp 300w" ` +
        'sizes="min(100vw, 44rem, 100px)" alt="" width="100" height="200"',
    ],
  ])('a product description loads the image %s lazily', (given, shown) => {
    expect(show(`<img ${given}>`)).toBe(`<img ${shown} loading="lazy" />`)
    expect(findUnsupportedMarkup(`<img ${given}>`)).toEqual([])
  })

  test.each([
    [
      '<iframe src="//www.youtube.com/embed/a_B-1?rel=0" title="Film">no</iframe>',
      link('https://www.youtube.com/watch?v=a_B-1', 'Film'),
      ['iframe'],
    ],
    [
      '<video><source src="https://a.example/a.mp4"><source src="https://a.example/a.webm">' +
        '<p>Old</p></video>',
      link('https://a.example/a.mp4', 'a.example/a.mp4'),
      ['video'],
    ],
    ['<IFRAME src="javascript:x()"></IFRAME><script>x()</script><script></script>', '', ['iframe', 'script']],
    ['<form><input name="a">Text</form>', '<div>Text</div>', ['form', 'input']],
    ['<img src="images/a.png" alt="<Sizes>">', '&lt;Sizes&gt;', ['image with an unusable URL']],
    ['<!-- <iframe > --><meta charset="utf-8">a', 'a', []],
  ])('the unsupported parts of the description %s are replaced and reported', (markup, shown, names) => {
    expect(show(markup).trim()).toEqual(shown)
    expect(findUnsupportedMarkup(markup)).toEqual(names)
  })

  test('a description that is nested too deeply to render is reported as unsupported', () => {
    expect(findUnsupportedMarkup('<b>'.repeat(600))).toEqual(['deeply nested markup'])
  })

  test('a rendered description never contains a script, an event handler, a style or an id', async () => {
    const tags = 'a img p table svg math script style iframe video noscript textarea form'.split(' ')
    const attributes = [
      '',
      'href="javascript:x"',
      'src=javascript:x',
      'onload=x',
      'style="top:0"',
      'id=add',
      "title='\"><script>'",
    ]
    const opening = fc.tuple(fc.constantFrom(...tags), fc.constantFrom(...attributes))
    const piece = fc.oneof(
      opening.map(([tag, attribute]) => `<${tag} ${attribute}>`),
      fc.constantFrom(...tags.map((tag) => `</${tag}>`), '<!--', '"', '<', '&lt;script&gt;'),
    )
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 12 }), (pieces) => {
        const found: string[] = []
        const onopentag = (name: string, given: object): void => void found.push(name, ...Object.keys(given))
        new Parser({ onopentag }).end(show(pieces.join('')))
        expect(found.filter((name) => !/^(a|p|div|table|class|tabindex|title|rel)$/.test(name))).toEqual([])
      }),
    )
  })
})

test.each([
  ['<p>2 m<sup>2</sup>.</p><dl><dt>Width</dt><dd>100</dd></dl>a<br>b', '2 m². Width 100 a b'],
  ['<b>Gr</b><mark>&uuml;n</mark>&nbsp;&#8211; 1 < 2', 'Grün – 1 < 2'],
  [`<style>${'p{}'.repeat(2_000)}</style><p title="a > b">Text</p>`, 'Text'],
  ['word '.repeat(50), `${'word '.repeat(32).trim()}…`],
])('converting HTML to plain text neither joins nor splits words: case %#', (markup, text) => {
  expect(plainText(markup)).toBe(text)
})
