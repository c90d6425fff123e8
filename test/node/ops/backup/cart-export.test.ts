import { expect, test } from 'vitest'
import { CartExport } from '#node/ops/backup/cart-export.ts'
import { decodeCartsPart, encodeCartsPart } from '#node/ops/backup/file.ts'
import type { MemberId, UserId } from '#util/ids.ts'

test('a backup part stays within the size limit when many members have large carts', async () => {
  const members = Array.from({ length: 60 }, (_, place) => ({ id: `m${place}` as MemberId }))
  const state = 'A'.repeat(1_300_000)
  const userOf = (member: MemberId): UserId => `g1-${member.slice(1).padStart(24, '0')}` as UserId
  const request = async (member: MemberId): Promise<unknown> => {
    const cart = { user: userOf(member), hash: member, isUnfinished: false, state, edits: [] }
    return await Promise.resolve({ carts: [cart], through: null })
  }
  const cartExport = new CartExport({
    selfId: members[0]?.id,
    members: { list: () => members, placements: () => [] },
    rpc: { tryRequest: request },
  } as unknown as ConstructorParameters<typeof CartExport>[0])
  const users: UserId[] = []
  for await (const copies of cartExport.pages())
    users.push(...decodeCartsPart(encodeCartsPart(copies)).map(({ user }) => user))
  expect(users.sort()).toEqual(members.map(({ id }) => userOf(id)).sort())
})
