import { defineModule, type PersonalData } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import type { OrderId } from '#util/ids.ts'
import { addMembers, deleteGroup, eraseMember, putGroup, removeMembers } from './commands.ts'
import { groupsLevel } from './group.ts'
import { GroupTable, type GroupRows } from './groups-table.ts'
import { GroupService } from './groups.ts'
import { memberIdQuery } from './queries.ts'

/** Lets an erasure find and delete the one membership that an address may have. */
const personalData: PersonalData<Pick<GroupRows, 'groups'>, OrderId> = {
  isErasedWithAccount: true,
  async findIds(log, emailKey, afterId) {
    const id = afterId === '' && log.supports(memberIdQuery) && (await log.query(memberIdQuery, { emailKey }))
    return id ? [id] : []
  },
  erase: (log, [id]) => log.submit(eraseMember, { id: id! }),
  eraseRestored: ({ groups }, ids) => ids.forEach((id) => groups.eraseMember(id)),
}

/** Customer groups, and the addresses of their members. */
export const groupsModule = defineModule({
  name: 'groups',
  needs: [settingsModule, accountsModule],
  tables: { group_members: 'voters' },
  migrations: {
    shop: [
      {
        level: groupsLevel,
        additive: `-- id is the keyed hash of the address, by which an erasure names the row.
        CREATE TABLE group_members (
          email_key TEXT PRIMARY KEY, "group" TEXT NOT NULL, id TEXT NOT NULL
        ) WITHOUT ROWID;
        CREATE INDEX group_members_by_group ON group_members ("group", email_key);
        CREATE INDEX group_members_by_id ON group_members (id);`,
      },
    ],
  },
  rows: (database, rows) => ({ groups: new GroupTable(database, rows) }),
  commands: [putGroup, deleteGroup, addMembers, removeMembers, eraseMember],
  personalData,
  create: (core, { settings }) => ({ groups: new GroupService(core, settings) }),
})
