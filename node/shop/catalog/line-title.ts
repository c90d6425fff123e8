/** Translates the title of an order's line, which joins the titles of a product and a variant. */

/**
 * Translates a title such as "Shirt – M / Blue" (see `fullTitle`) from the translations of its parts.
 *
 * The parts are found in the title itself, and not in the catalog, because the product may have been edited
 * or deleted since the order was placed. A part may itself contain a separator, as the color "Black / White"
 * does. So the longest beginning that has a translation is translated first, and then the rest in the same
 * way.
 *
 * @param separator Where the first part may end. A product's title ends only at a dash.
 */
export function translateLineTitle(
  translate: (text: string) => string,
  title: string,
  separator = / – /g,
): string {
  const beginnings = [...title.matchAll(separator).map(({ index }) => title.slice(0, index)), title]
  const first = beginnings.findLast((text) => translate(text) !== text) ?? beginnings[0]!
  if (first === title) return translate(title)
  const restStart = first.length + ' – '.length
  const rest = translateLineTitle(translate, title.slice(restStart), / [–/] /g)
  return translate(first) + title.slice(first.length, restStart) + rest
}
