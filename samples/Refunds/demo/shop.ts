// Stands in for a shop's orders and its bank. It keeps them in memory, outside the agent's process.
export type Order = { order: number; item: string; cents: number; refunded: boolean }
export type Payment = { key: string; order: number; cents: number; customer: string }

export const customers = ['ann', 'bob']

const orders = [
  { order: 1042, item: 'espresso grinder', cents: 14900, customer: 'ann' },
  { order: 1043, item: 'gooseneck kettle', cents: 6500, customer: 'ann' },
  { order: 2001, item: 'milk frother', cents: 3900, customer: 'bob' },
]

export const bank = { requests: 0, payments: [] as Payment[] }

export const dollars = (cents: number) => `$${(cents / 100).toFixed(2)}`

export const purchases = (customer: string | null) => orders.filter(one => one.customer === customer)

/** Another customer's order looks like one that does not exist. */
export function findOrder(order: number, customer: string | null): Order | null {
  const found = orders.find(one => one.order === order && one.customer === customer)
  return found ? { order, item: found.item, cents: found.cents, refunded: bank.payments.some(payment => payment.order === order) } : null
}

/** Pays whatever it is told, once for each key, as a payment provider does. */
export function pay(payment: Payment) {
  bank.requests++
  if (!bank.payments.some(earlier => earlier.key === payment.key)) bank.payments.push(payment)
  return { paidCents: payment.cents }
}
