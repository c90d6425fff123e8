import { expect, test } from 'vitest'
import { findTypeMismatch } from '#util/image-types.ts'
import { formatMessage } from '#util/message.ts'

const starts = {
  jpeg: '\xff\xd8\xff\xe0',
  png: '\x89PNG\r\n\x1a\n',
  webp: 'RIFF\x10\n\0\0WEBPVP8 ',
  gif: 'GIF89a',
  avif: '\0\0\0\x1cftypmif1\0\0\0\0mif1avif',
  'svg+xml': '<?xml version="1.0"?>\n<!-- A logo -->\n<svg xmlns="http://www.w3.org/2000/svg"/>',
}
const check = (start: string, type: string, name = ''): string | null => {
  const mismatch = findTypeMismatch(Buffer.from(start, 'latin1'), { type, name })
  return mismatch && formatMessage(mismatch)
}

test.each(Object.entries(starts))(
  'a file with the content of a %s image is accepted only with that content type',
  (subtype, start) => {
    expect(Object.keys(starts).filter((other) => check(start, `image/${other}`) === null)).toEqual([subtype])
  },
)

test('a file whose extension does not match its content is rejected, and the error names the right extension', () => {
  expect(check(starts.jpeg, '', 'Photo.JPG')).toBeNull()
  expect(check(starts.webp, 'image/webp', 'photo.jpg')).toMatch(/the format WebP,.* end in \.webp$/)
  expect(check('<p>A page</p>', 'image/svg+xml', 'logo.svg')).toContain('not a supported image')
})
