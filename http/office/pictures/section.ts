/** The part of a product's form that has its pictures. pictures.js adds dropping and moving; all else works without it. */
import { html } from 'hono/html'
import type { Html } from '../../page/layout.ts'
import { hidden } from '../../page/parts.ts'
import { isDrawing, picture } from '../../page/picture.ts'
import type { Image } from './fields.ts'
import { imagesIn } from './fields.ts'
import { pictureTypes } from './types.ts'

/** `remark`: what is wrong with it. */
export function pictureRow({ src, alt }: Image, index: number, remark = ''): Html {
  const name = `picture.${index}`
  const number = index + 1
  return html`<li>
    ${picture(src, alt, '', 'thumbnail')}
    <div>
      <input type="hidden" name="${name}.src" value="${src}" />
      <input
        name="${name}.alt"
        value="${alt}"
        maxlength="500"
        placeholder="Alt text"
        aria-label="Alt text of picture ${number}"
      />
      <div class="picture-tools">
        <label class="place"
          >Place <input type="number" name="${name}.place" value="${number}" min="1" max="250"
        /></label>
        <button
          type="button"
          class="move secondary outline"
          value="-1"
          aria-label="Move picture ${number} forward"
        >
          ↑
        </button>
        <button
          type="button"
          class="move secondary outline"
          value="1"
          aria-label="Move picture ${number} back"
        >
          ↓
        </button>
        <label><input type="checkbox" name="${name}.remove" value="yes" /> Remove</label>
      </div>
      ${remark === '' ? '' : html`<small class="wrong">${remark}</small>`}
    </div>
  </li>`
}

/** `images`: the pictures as one text. `error`: what is wrong with them. */
export function pictureSection(images = '', title = '', error = ''): Html {
  const known = imagesIn(images)
  const shown = known.map((image, index) => ({ image, index })).filter(({ image }) => !isDrawing(image.src))
  const kept = known.map((image, index) => ({ ...image, index })).filter(({ src }) => isDrawing(src))
  return html`<section class="box pictures" data-next="${known.length}">
    <h2>Pictures</h2>
    ${error === '' ? '' : html`<small class="wrong">${error}</small>`}
    ${kept.map(({ src, alt, index }) => hidden({ [`picture.${index}.src`]: src, [`picture.${index}.alt`]: alt }))}
    ${shown.length > 0 || title === '' ? '' : html`<div class="drawn">${picture(null, title, '')}<small>The shop shows this drawing until there is a picture.</small></div>`}
    <ol>
      ${shown.map(({ image, index }) => pictureRow(image, index))}
    </ol>
    <div class="drop">
      <label
        >Add pictures <small class="hint">or drop them anywhere on this page</small>
        <input type="file" name="files" accept="${pictureTypes.join()}" multiple
      /></label>
      <button
        class="secondary outline upload"
        name="step"
        value="pictures"
        formenctype="multipart/form-data"
        formnovalidate
      >
        Upload
      </button>
    </div>
    <ul class="uploads"></ul>
    <p class="told" role="status"></p>
    <details>
      <summary>A picture at another address</summary>
      <input name="picture.address" type="url" placeholder="https://" aria-label="Address of a picture" />
    </details>
  </section>`
}
