{
  // Only a member's browser loads the script of "Your price". The cookie ends in that script's hash.
  const hash = /souk_member=\w+\.(\w+)/.exec(document.cookie)?.[1]
  if (hash) import(`/assets/member-prices-${hash}.js`).catch(() => {})
}
