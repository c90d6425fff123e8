/** The events that can happen to a single order and its exchanges, in any shop. */

/** Events whose amount is fixed, so that they are independent of those in `goodsEvents`. */
export const moneyEvents = ['pay', 'payAtStripe', 'chargeBack', 'loseDispute', 'voidPayment'] as const
/** Events that change what is owed or has shipped. */
export const goodsEvents = ['ship', 'edit', 'exchange', 'credit', 'reduce', 'giveGoodwill', 'cancel'] as const
/** Events that depend on the balance, or undo another. */
export const otherEvents = [
  'refund',
  'refundAtStripe',
  'refundInDashboard',
  'winDispute',
  'endHold',
  'reopen',
  'recordParcel',
  'writeOff',
  'voidCredit',
  'undoExchange',
  'settleReturn',
  'remitCash',
] as const
