import { invalidField } from '../../../node/util/field-errors.ts'
import { parseStaffName } from '../../core/auth/roles.ts'

/** Names that an API key may not have, because order and catalog histories use them for other actors. */
const reservedNames = ['admin', 'system', 'user']

/** Validates the name of a new API key. @throws `invalid-request` */
export function parseNewKeyName(raw: string | undefined): string {
  const name = parseStaffName(raw)
  if (name === null)
    throw invalidField('name', "1 to 60 letters, digits, spaces and .,'_@-, the first a letter or digit")
  if (reservedNames.includes(name.toLowerCase())) throw invalidField('name', 'this name is reserved')
  return name
}
