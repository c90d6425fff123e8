import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { markdownToHtml } from '#http/core/ui/markdown.ts'

test.for([
  ['Sizes:\n- S\n- M', '<p>Sizes:</p><ul><li>S</li><li>M</li></ul>'],
  ['Care:\n1. Wash\n2. Dry', '<p>Care:</p><ol><li>Wash</li><li>Dry</li></ol>'],
  ['- a\n  - b', '<ul><li>a<ul><li>b</li></ul></li></ul>'],
  ['a ', '<p>a</p>'],
  ['- [x] a', '<ul><li>☑ a</li></ul>'],
  ['a\n**b**\n\n*c* ~~d~~', '<p>a<br><strong>b</strong></p><p><em>c</em> <del>d</del></p>'],
  ['# A\n## B', '<h2>A</h2><h3>B</h3>'],
  ['[Wash](/care) < 30° & dry', '<p><a href="/care">Wash</a> &lt; 30° &amp; dry</p>'],
  ['<https://a.example>', '<p><a href="https://a.example">https://a.example</a></p>'],
  ['See www.a.example/b.', '<p>See <a href="http://www.a.example/b">www.a.example/b</a>.</p>'],
  ['*size 40*, *a*', '<p><em>size 40</em>, <em>a</em></p>'],
  ['a <b, and <!-- c -->', '<p>a &lt;b, and &lt;!-- c --&gt;</p>'],
  [
    '| a |\n|---|\n| 1 |',
    '<table><thead><tr><th>a</th></tr></thead><tbody><tr><td>1</td></tr></tbody></table>',
  ],
  ['a\n\n    **b**', '<p>a</p><p><strong>b</strong></p>'],
] as const)('the Markdown %j is converted to HTML', ([typed, expected]) => {
  expect(markdownToHtml(typed)?.replaceAll('\n', '')).toBe(expected)
})

test.for([
  '5 * 3 * 2',
  '20*30*40 cm',
  '5~10 or 20~30',
  'I/We (*) withdraw from my/our (*) contract',
  '#1 seller',
  'SKU_A_1',
  'readme.md',
  'Gift* and card*',
  '[Color]: red',
  '[x](javascript:alert(1))',
  '![a](javascript:b)',
])('the text %j is not treated as Markdown', (typed) => expect(markdownToHtml(typed)).toBe(`<p>${typed}</p>`))

test.for(['', 'A&nbsp;B', '<p>Sizes:<br>- S</p>\n<h3>*a*</h3>', '* a<br/>'])(
  'the HTML %j is not converted as Markdown',
  (same) => {
    expect(markdownToHtml(same)).toBe(same)
  },
)

test('a stored plain text is converted as Markdown only after it has been edited', () => {
  expect(markdownToHtml('*a*\nb', '*a*\r\nb\n')).toBe('*a*\r\nb\n')
  expect(markdownToHtml('*b*', '*a*')).toBe('<p><em>b</em></p>')
})

test('converting the HTML output of the Markdown converter again changes nothing', async () => {
  const unit = fc.constantFrom(...'a 1 . - * _ # > < & | ` [ ] ( ) ~'.split(' '), ' ', '    ', '\t', '\n')
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 40, size: 'max' }), (typed) => {
      const once = markdownToHtml(typed)!
      expect(markdownToHtml(once)).toBe(once)
    }),
  )
})

test.for([
  ['characters', (count: number) => 'a'.repeat(count), 100_000],
  ['lines', (count: number) => 'a\n'.repeat(count - 1), 5_000],
  ['nested quotes', (count: number) => `${'>'.repeat(count)} a`, 49],
] as const)('the Markdown converter refuses a text with too many %s', ([, create, max]) => {
  expect(markdownToHtml(create(max))).toContain('a</p>')
  expect(markdownToHtml(create(max + 1))).toBeNull()
})
