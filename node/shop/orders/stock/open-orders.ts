/** Selects the log indexes of the newest open orders below an index. It takes that index twice, and a limit. */
export const newestOpenSql = `
  SELECT log_index FROM orders INDEXED BY orders_by_status WHERE status = 'placed' AND log_index < ?
  UNION ALL SELECT log_index FROM orders INDEXED BY orders_by_status WHERE status = 'paid' AND log_index < ?
  ORDER BY log_index DESC LIMIT ?`
