/**
 * Recognizes the texts that a spreadsheet program takes for something else when it opens a CSV file. The
 * program then saves its own spelling: the size 1/2 becomes 01/02/27, and 10.0 becomes 10.
 */

/** The languages of the spreadsheet programs whose names of months and weekdays are recognized. */
const languages = ['en', 'de', 'fr', 'es', 'it', 'nl', 'pt', 'pl', 'sv', 'da']

const formula = /^[=+\-@\t\r＝＋－＠]/
const truthValue = /^\s*(?:true|false|wahr|falsch|vrai|faux|verdadero|vero|falso|waar|onwaar)\s*$/i
/** Matches the letters that follow a digit in a number or a time, as in 12E3, 5 pm and 2027-01-31T08:00. */
const lettersOfNumber =
  /(?<=\d[.,]? ?)(?:e|[ap]m|(?<= )[ap]|t(?=\d\d:[\d:.,]+z?$))(?!\p{L})|(?<=:[\d.,]{2,12})z$/giu
/** Matches what is left between the digits and the punctuation of numbers, amounts, dates and times. */
const word = /[^\d\s.,/:'’()%+\-−\p{Sc}年月日]+/gu
const currencyWords = ['eur', 'usd', 'gbp', 'chf', 'kr', 'zł', 'kč']

/** The error values of formulas, in the `languages`. */
const errorNames =
  'NULL|DIV/0|VALUE|REF|NAME|NUM|SPILL|CALC|ERROR|FIELD|WERT|BEZUG|ZAHL|ÜBERLAUF|VALEUR|NOM|NOMBRE|NUL|' +
  'VALOR|NULO|VALORE|RIF|NOME|WAARDE|VERW|NAAM|GETAL|DEEL/0|NÚM|ARG|ADR|NAZWA|LICZBA|DZIEL/0|' +
  'SAKNAS|VÄRDEFEL|REFERENS|NAMN|OGILTIGT|DIVISION/0|VÆRDI|REFERENCE|NAVN'
const errorValue = new RegExp(
  String.raw`^\s*(?:#[¡¿]?(?:${errorNames})[!?]|#N/[ABD]|#N/D!|#NV|#I/T|Err:5\d\d)\s*$`,
)

/** Returns whether a cell is certainly the error value of a formula. A text such as "#SALE!" is none. */
export function isErrorValue(cell: string): boolean {
  return errorValue.test(cell)
}

function listDateWords(part: 'month' | 'weekday'): string[] {
  // The first days of the months of 2001 fall on all seven weekdays.
  const dates = Array.from({ length: 12 }, (_, month) => Date.UTC(2001, month, 1))
  return languages.flatMap((language) =>
    (['long', 'short'] as const).flatMap((length) => {
      const format = new Intl.DateTimeFormat(language, { [part]: length, timeZone: 'UTC' })
      return dates.map((date) => format.format(date).toLowerCase().replace('.', ''))
    }),
  )
}

/**
 * The words that a value can have beside one number, as in "May 5", and beside several numbers, as in
 * "Sunday, 2 May 2027". They are listed at their first use, because loading the languages takes time.
 */
let valueWords: { readonly oneNumber: Set<string>; readonly severalNumbers: Set<string> } | undefined

function listValueWords(): NonNullable<typeof valueWords> {
  const oneNumber = new Set([...currencyWords, 'mrz', ...listDateWords('month')])
  return { oneNumber, severalNumbers: new Set([...oneNumber, 'de', ...listDateWords('weekday')]) }
}

/**
 * Returns whether a spreadsheet program, in some language, may read a text as a formula, a truth value, an
 * error value, a number, an amount, a percentage, a date or a time.
 */
export function looksLikeValue(text: string): boolean {
  if (formula.test(text) || truthValue.test(text) || isErrorValue(text)) return true
  if (!/^[^<\d]{0,40}\d/.test(text)) return false
  const { oneNumber, severalNumbers } = (valueWords ??= listValueWords())
  const words = /\d\D+\d/.test(text.slice(0, 80)) ? severalNumbers : oneNumber
  return text
    .replaceAll(lettersOfNumber, ' ')
    .matchAll(word)
    .every(([letters]) => words.has(letters.toLowerCase()))
}
