/** Finding a product's remote images, and replacing them with their copies. */

import { expect, test } from 'vitest'
import { applyImageCopies, findRemoteUrls, hashImageUrl } from '#node/shop/catalog/image-urls.ts'
import { descriptionLengthMax, type ImageCopy } from '#node/shop/catalog/product.ts'
import { fields } from '#test/fixtures/stores.ts'

const copy = `/pictures/${'a'.repeat(32)}/160x120.webp`
const copyOf = (url: string): ImageCopy => [hashImageUrl(url), copy]

test.each([
  ['<img src="https://a.example/1.jpg?v=1&amp;w=2">', 'https://a.example/1.jpg?v=1&w=2', '<img @>'],
  ['<img src="https://a.example/1?v=1&copy=2">', 'https://a.example/1?v=1&copy=2', '<img @>'],
  ["<IMG alt='a > b' SRC = '//a.example/1.jpg' />", 'https://a.example/1.jpg', "<IMG alt='a > b' @ />"],
  ['<img\nsrc=http://a.example/1.jpg width=5>', 'http://a.example/1.jpg', '<img\n@ width=5>'],
  ['<img src=" https:&#47;&#x2F;a.example/b&auml;r.jpg ">', 'https://a.example/bär.jpg', '<img @>'],
  ['<img alt="src=//y"src="//a" src="//z" srcset="//b 2x">', 'https://a', '<img alt="src=//y"@  >'],
  ['<img src="data:image/gif;base64,AA" alt data-src="//a">', 'https://a', '<img @ alt >'],
  ['<img srcset="//a 1x, //b 2x">', 'https://a', '<img @>'],
])('the remote image in the HTML %j is found and replaced with its copy', (description, url, replaced) => {
  const before = fields('Lamp', { description: `<p>1 < 2</p>${description}` })
  expect([...findRemoteUrls(before)]).toEqual([url])
  const after = applyImageCopies(before, [copyOf(url)])
  expect(after.fields.description).toBe(`<p>1 < 2</p>${replaced.replace('@', `src="${copy}"`)}`)
  expect(after.copies).toEqual([copyOf(url)])
})

test.each([
  '<!-- <img src="https://a.example/1.jpg"> -->',
  '<a title="<img src=https://a.example/1.jpg>" href="https://a.example/1.jpg">',
  '<iframe src="https://a.example/"></iframe> &lt;img src="https://a.example/1.jpg"&gt;',
  '<img src="data:image/png;base64,AAAA"><img src="1.jpg"><img src="ftp://a.example/1.jpg"><img src><img',
  `<img src="${copy}">`,
])('no remote image is found in the HTML %j', (description) => {
  expect(findRemoteUrls(fields('Lamp', { description })).size).toBe(0)
})

test('a product stops remembering the image copies that it no longer uses', () => {
  const known = [copyOf('https://a.example/1.jpg')]
  expect(applyImageCopies(fields('Lamp', { images: [{ src: copy, alt: '' }] }), known).copies).toEqual(known)
  expect(applyImageCopies(fields('Lamp'), known).copies).toEqual([])
})

test('a remote image that is added again next to its own copy is dropped, but a different URL with the same content is kept', () => {
  const before = fields('Lamp', { images: [copy, 'https://a'].map((src) => ({ src, alt: '' })) })
  expect(applyImageCopies(before, [copyOf('https://a')]).fields.images).toHaveLength(1)
  expect(applyImageCopies(before, [copyOf('https://b')], [copyOf('https://a')]).fields.images).toHaveLength(2)
})

test('a description keeps its remote image URLs if replacing them would make it too long', () => {
  const before = fields('Lamp', { description: '<img src=//a>'.padEnd(descriptionLengthMax) })
  expect(applyImageCopies(before, [copyOf('https://a')])).toEqual({ fields: before, copies: [] })
})
