/** Recognizes the labels of rows that add up other rows. */

const totalWords =
  '(?:(?:grand|sub|sous|eind)[ -]?)?tota(?:l|ls|le|al|ux)|sum|suma|somme|razem|(?:zwischen|gesamt|end)?summe|(?:ins)?gesamt(?:ergebnis|wert|betrag)?|ergebnis'
const onlyTotal = new RegExp(`^(?:${totalWords}):?$`, 'i')
const beginsWithTotal = new RegExp(`^(?:${totalWords})[: ]`, 'i')
const endsWithTotal = new RegExp(` (?:${totalWords}):?$`, 'i')

/** Returns whether a text is only a word such as "Total" or "Gesamtsumme". */
export const isTotalWord = (text: string): boolean => onlyTotal.test(text)

/** Returns whether a text is like "Total mugs". That could also be a title. */
export const beginsWithTotalWord = (text: string): boolean => beginsWithTotal.test(text)

/** Returns whether a text is like "Mugs Total", as spreadsheet programs label a subtotal. */
export const endsWithTotalWord = (text: string): boolean => endsWithTotal.test(text)
