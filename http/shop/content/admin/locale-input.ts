import { asPair, type Choice } from '#http/core/ui/forms/fields.ts'
import { type Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { languageTags } from '#http/core/ui/i18n/languages.ts'
import { countryCodes } from '#util/countries.ts'

const letters = 'abcdefghijklmnopqrstuvwxyz'.split('')
const twoLetterTags = letters.flatMap((first) => letters.map((second) => first + second))

function toChoices(type: 'language' | 'region', codes: readonly string[]): Choice[] {
  const names = new Intl.DisplayNames(getAdminLanguage(), { type })
  const { compare } = new Intl.Collator(getAdminLanguage())
  return codes
    .map((code): Choice => [code, names.of(code) ?? code])
    .sort((one, other) => compare(one[1], other[1]))
}

/** Returns whether prices and dates can be formatted for a locale. */
function isSupported(locale: string): boolean {
  try {
    return Intl.NumberFormat.supportedLocalesOf(locale).length === 1
  } catch {
    return false
  }
}

function splitLocale(locale: string): { language: string; region: string } {
  const [, language = locale, region = ''] = /^(.+)-([A-Z]{2})$/.exec(locale) ?? []
  return countryCodes.includes(region) ? { language, region } : { language: locale, region: '' }
}

/**
 * Returns the form input for a locale, as one select for the language and one for the country. The built-in
 * languages are listed first. The `stored` locale is always offered, because the API accepts others, such as
 * `zh-Hant`.
 */
export function localeInput(input: InputTypes, stored: string): Input<string> {
  const builtIn = new Set(languageTags.map((tag) => splitLocale(tag).language))
  const others = new Set([
    ...Intl.NumberFormat.supportedLocalesOf(twoLetterTags),
    splitLocale(stored).language,
  ])
  const untranslated = toChoices('language', [...others.difference(builtIn)]).map(
    ([tag, language]): Choice => [tag, t('{language} (not translated)', { language })],
  )
  const choices = [...toChoices('language', [...builtIn]), ...untranslated]
  const language = input.text(t('Language'), { name: 'locale', marker: '', choices }).default('')
  const region = input
    .select(
      t('Format of prices and dates'),
      [['', t('As in the language')], ...toChoices('region', countryCodes)],
      {
        name: 'localeRegion',
        marker: '',
      },
    )
    .default('')
  return input.group({ language, region }, asPair).convert<string>((given) => {
    const locale = [given.language, given.region].filter((part) => part !== '').join('-')
    return locale === '' || isSupported(locale) ? locale : new Invalid({ locale: t('Choose an option.') })
  }, splitLocale)
}
