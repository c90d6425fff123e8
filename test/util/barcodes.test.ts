import { expect, test } from 'vitest'
import { normalizeBarcode, readArticleNumber } from '#util/barcodes.js'

const cream = '4006381333931'

test.for([
  ['01040063813339311728033110AB12', cream],
  [']d201040063813339311728033110AB12', cream],
  ['\u001D0104006381333931', cream],
  ['(01)04006381333931(17)280331(10)AB12', cream],
  ['(10)AB12(01)04006381333931', cream],
  ['172803310104006381333931', cream],
  ['10AB12\u001D0104006381333931', cream],
  ['https://id.gs1.org/01/04006381333931/10/AB12?17=280331', cream],
  ['HTTPS://EXAMPLE.COM/P/01/4006381333931', cream],
  [']E04006381333931', cream],
  ['01234565', '012345000065'],
  ['1234565', '0012345000065'],
  ['04252614', '042100005264'],
  ['01234531', '012300000451'],
  ['01234543', '012340000053'],
  ['0100000096385074', '96385074'],
  ['978030640615751299', 'ISBN 0-306-40615-2'],
] as const)('%j is the article %s', ([scanned, barcode]) => {
  expect(normalizeBarcode(scanned)).toBe(normalizeBarcode(barcode))
})

test.for([
  ['a wrong check digit', '01040063813339321728033110AB12'],
  ['a case of several units', '0114006381333938'],
  ['the contents of a pallet', '02040063813339313712'],
  ['a batch that looks like a GTIN', '100104006381333931'],
  ['a link that has it in its query', 'https://example.com/?next=/01/04006381333931'],
] as const)('%s is not the article', ([, scanned]) => {
  expect(normalizeBarcode(scanned)).not.toBe(normalizeBarcode(cream))
})

test('a UPC-E becomes its twelve digits, and an EAN-8 stays', () => {
  const codes = ['01234565', '04252614', '96385074', '12345670']
  expect(codes.map(readArticleNumber)).toEqual(['012345000065', '042100005264', '96385074', '12345670'])
})
