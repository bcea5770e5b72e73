// What the routes of the demo's film cost.

/** @param {number} cents */
export const dollars = (cents) => `$${(cents / 100).toFixed(2)}`;

/** Whether any route goes from one station straight to another.
 * @param {string[][]} routes @param {string} from @param {string} to */
export function leads(routes, from, to) {
  return routes.some((route) => route.some((id, i) => id === from && route[i + 1] === to));
}

/** The cents that a gigabyte costs on some routes. A link that they share carries one copy, and counts once.
 * @param {import("./route.js").Link[]} links @param {string[][]} routes */
export function costOf(links, routes) {
  const used = links.filter(({ from, to }) => leads(routes, from, to) || leads(routes, to, from));
  return used.reduce((sum, { cents = 0 }) => sum + cents, 0);
}
