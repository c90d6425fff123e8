/** Validates brands and themes, including the merchant's overrides of storefront texts. */

import { check } from '#http/core/routes/input.ts'
import { validateMessage } from '#http/core/ui/i18n/check.ts'
import { brandBody, type Brand } from '#node/shop/theme/schema/brand.ts'
import { checkTheme, type Theme, type ThemeFields } from '#node/shop/theme/schema/theme.ts'
import { invalidRequest, type FieldError } from '#util/field-errors.ts'
import { atField } from '#util/message.ts'

/** Lists the text overrides that are invalid. `originals` has the texts of extensions, by their keys. */
export function listTextErrors(texts: Brand['texts'] = {}, originals: Brand['texts'] = {}): FieldError[] {
  return Object.entries(texts).flatMap(([name, text]) => {
    const message = validateMessage(name, text, originals[name])
    return message === null ? [] : [{ path: `texts.${name}`, message }]
  })
}

/**
 * Validates a brand, including its text overrides.
 * @throws `invalid-request`, naming the invalid field
 */
export function checkBrand(value: unknown, originals?: Brand['texts']): Brand {
  const brand = check(brandBody, value, 'shop')
  const errors = listTextErrors(brand.texts, originals)
  const first = errors[0]
  if (first !== undefined) throw invalidRequest(atField(`shop: ${first.path}`, first.message), errors)
  return brand
}

/**
 * Like `checkTheme`, and also checks the text overrides.
 * @throws `invalid-request`
 */
export function checkChanges(theme: Theme, given: ThemeFields): ThemeFields {
  return checkTheme(theme, given, listTextErrors(given.texts))
}
