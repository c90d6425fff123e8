/**
 * The migrations of the settings. Release 1.0.0-rc.1 had a table for them, and kept each list in a setting.
 */

/** The SQL of a list's rows, in terms of `item`, which is an element of the setting's JSON at `path`. */
type List = { name: string; id: string; path?: string; json?: string; details?: string }

const field = (name: string): string => `item.value ->> '${name}'`
const detail = (name: string) => ({
  json: `json_remove(item.value, '$.${name}')`,
  details: `json_object('${name}', item.value -> '${name}')`,
})

const lists: readonly List[] = [
  { name: 'collections', id: field('handle'), ...detail('products') },
  { name: 'pages', id: field('name'), ...detail('text') },
  { name: 'staff', id: field('id'), path: '$.people' },
  { name: 'api-keys', id: field('name') },
  { name: 'api-key-uses', id: 'item.key', json: `json_object('id', item.key, 'day', item.value)` },
  { name: 'webhooks', id: 'item.key', json: `json_set(item.value, '$.name', item.key)` },
  { name: 'snippets', id: field('name'), path: '$.snippets' },
  { name: 'join-tokens', id: field('id') },
]

const insert = 'INSERT INTO records (kind, slot, id, revision, position, json, details)'

function numberRows(order: string): { slot: string; position: string } {
  const slot = `row_number() OVER (ORDER BY ${order}) - 1`
  return { slot, position: `printf('8%011x', ${slot})` }
}

/** An empty list becomes a tombstone, so that the kind keeps the setting's revision. */
function moveList({ name, id, path = '$', json = 'item.value', details = `''` }: List): string {
  const { slot, position } = numberRows('item.key')
  return `${insert} SELECT name, ${slot}, ${id}, revision, ${position}, ${json}, ${details}
      FROM settings, json_each(settings.json, '${path}') AS item WHERE name = '${name}';
    ${insert} SELECT name, 0, NULL, revision, '', 'null', '' FROM settings
      WHERE name = '${name}' AND NOT EXISTS (SELECT 1 FROM records WHERE kind = '${name}');`
}

const { slot, position } = numberRows('name')

/** The migrations of `shop.db`. */
export const settingMigrations = [
  `CREATE TABLE settings (name TEXT PRIMARY KEY, revision INTEGER NOT NULL, json TEXT NOT NULL);
      CREATE INDEX settings_by_revision ON settings (revision, name);`,
  // No product has been renamed as far as records know, so each handle is its product's id.
  `${lists.map(moveList).join('\n')}
    INSERT OR IGNORE INTO record_products (kind, slot, product) SELECT kind, slot, item.value
      FROM records, json_each(nullif(records.details, ''), '$.products') AS item
      WHERE kind = 'collections' AND records.id IS NOT NULL;
    UPDATE settings SET json = json_remove(json, '$.people') WHERE name = 'staff';
    DELETE FROM settings WHERE name != 'staff' AND name IN (SELECT kind FROM records);
    ${insert} SELECT 'settings', ${slot}, name, revision, ${position}, json, '' FROM settings;
    DROP TABLE settings;`,
]
