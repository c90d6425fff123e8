import { expect, test } from 'vitest'
import { plainTextToHtml } from '../../../../http/core/ui/markdown.ts'

test('plain text is converted to HTML, and HTML is unchanged', () => {
  expect(
    plainTextToHtml(
      'Cool & light\nin **summer**\n\n- linen\n- *soft*\n\n## Care\n\n[Wash](https://x.example) < 30°',
    ),
  ).toBe(
    '<p>Cool &amp; light<br>in <strong>summer</strong></p>\n<ul><li>linen</li><li><em>soft</em></li></ul>\n' +
      '<h3>Care</h3>\n<p><a href="https://x.example">Wash</a> &lt; 30°</p>',
  )
  expect(plainTextToHtml('[x](javascript:alert(1))')).toBe('<p>[x](javascript:alert(1))</p>')
  for (const same of ['', '<p>Cool</p>', 'A&nbsp;B']) expect(plainTextToHtml(same)).toBe(same)
})
