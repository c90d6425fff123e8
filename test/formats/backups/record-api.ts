/** Writes VERSION.openapi.json.zst with the release that this file is in. `main.ts` runs it. */

import { writeFileSync } from 'node:fs'
import { constants, zstdCompressSync } from 'node:zlib'
import { fetchFrom, openShop } from '#test/fixtures/shop.ts'

const [stem] = process.argv.slice(2)
const shop = await openShop()
const { text } = await fetchFrom(shop.app, '/openapi.json')
await shop.close()
const params = { [constants.ZSTD_c_compressionLevel]: 19 }
writeFileSync(`${stem}.openapi.json.zst`, zstdCompressSync(text, { params }))
