import { describe, expect, test } from 'vitest'
import { Keyring } from '#server/secrets/keyring.ts'

const keyA = Buffer.alloc(32, 1).toString('base64')
const keyB = Buffer.alloc(32, 2).toString('base64')

describe('the cluster secret', () => {
  test('keyrings with one key in common verify each other, whatever its position and id', () => {
    const old = new Keyring(`old:${keyA}\n`)
    const first = new Keyring(`# rotated in spring\nnew:${keyB}\r\nold:${keyA}\n\n`)
    const last = new Keyring(`k1:${keyA}\nk2:${keyB}`)
    const next = new Keyring(`k1:${keyB}`)
    const agree = (one: Keyring, other: Keyring): boolean =>
      other.verify('session', 'payload', one.sign('session', 'payload')) &&
      one.verify('session', 'payload', other.sign('session', 'payload'))
    for (const both of [first, last])
      for (const other of [old, next, first, last]) expect(agree(both, other)).toBe(true)
    expect(agree(old, next)).toBe(false)
    expect(first.ids).toEqual(['new', 'old'])
  })

  test('a signature is valid only for its label, payload and key', () => {
    const keyring = new Keyring(`a:${keyA}`)
    const [signature = ''] = keyring.sign('session', 'payload')
    const isGood = (label: 'session' | 'hello', payload: string, ...signatures: string[]): boolean =>
      keyring.verify(label, payload, signatures)
    expect(isGood('session', 'payload', signature)).toBe(true)
    expect(isGood('session', 'payload', '', 'x', signature)).toBe(true)
    expect(isGood('hello', 'payload', signature)).toBe(false)
    expect(isGood('session', 'payloac', signature)).toBe(false)
    expect(isGood('session', 'payload', signature.slice(1))).toBe(false)
    expect(isGood('session', 'payload', '')).toBe(false)
    expect(isGood('session', 'payload')).toBe(false)
  })

  test('only the canonical encoding of a signature is accepted', () => {
    const keyring = new Keyring(`a:${keyA}`)
    const [signature = ''] = keyring.sign('session', 'payload')
    const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
    const accepted = [...alphabet.split(''), ''].filter((last) =>
      keyring.verify('session', 'payload', [signature.slice(0, -1) + last]),
    )
    expect(accepted).toEqual([signature.at(-1)])
    expect(keyring.verify('session', 'payload', [`${signature}=`])).toBe(false)
  })

  test.each([
    ['', 'holds no key'],
    ['# only a comment', 'holds no key'],
    ['nocolon', 'line 1: expected KEYID:BASE64KEY'],
    [`bad id:${keyA}`, 'line 1: a key id'],
    [`a:${keyA}\nb:!!!`, 'line 2: the key is not base64'],
    ['a:c2hvcnQ=', 'line 1: the key is shorter than 16 bytes'],
    [`a:${keyA}\na:${keyB}`, 'line 2: this key id occurs twice'],
    [`a:${Buffer.alloc(2000).toString('base64')}`, 'line 1: the key is longer'],
  ])(
    'the invalid secret file %j is rejected with an error that names the problem but not the key',
    (text, message) => {
      let shown = ''
      try {
        new Keyring(text)
      } catch (error) {
        shown = String(error)
      }
      expect(shown).toContain(message)
      expect(shown).not.toContain(keyA)
      expect(shown).not.toContain('c2hvcnQ=')
    },
  )
})
