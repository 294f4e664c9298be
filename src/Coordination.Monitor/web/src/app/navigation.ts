import type { Me, NavCounts } from '../api/types'
import type { IconName } from '../ui/Icon'

/** A page that the navigation, the palette and the `g` keys lead to. */
export interface Destination {
  href: string
  name: string
  icon: IconName
  key: string
  /** Earlier names and synonyms, for the palette. */ also?: string
  /** How many of its items wait for a person. */ pending?: (nav: NavCounts) => number
  /** It filters by tenant, so users who are restricted to tenants may open it. */ byTenant?: boolean
}

/** An entry of the navigation. A new feature adds a tab to an entry, not an entry. */
export interface Entry {
  name: string
  icon: IconName
  tabs: readonly Destination[]
}

const entries: readonly Entry[] = [
  { name: 'Overview', icon: 'home', tabs: [{ href: '/', name: 'Overview', icon: 'home', key: 'o' }] },
  {
    name: 'Inbox',
    icon: 'inbox',
    tabs: [
      {
        href: '/decisions',
        name: 'Decisions',
        icon: 'person',
        key: 'n',
        also: 'inbox approvals',
        pending: nav => nav.ballots + nav.questions + nav.effects + (nav.budgets ?? 0),
        byTenant: true,
      },
      { href: '/dead-letters', name: 'Dead letters', icon: 'tomb', key: 'd', pending: nav => nav.deadLetters },
    ],
  },
  {
    name: 'Runs',
    icon: 'list',
    tabs: [
      { href: '/runs', name: 'Runs', icon: 'list', key: 'r', byTenant: true },
      { href: '/consensus', name: 'Ballots', icon: 'vote', key: 'c', also: 'consensus', byTenant: true },
      { href: '/effects', name: 'Effects', icon: 'bolt', key: 'e', byTenant: true },
      { href: '/schedules', name: 'Schedules', icon: 'clock', key: 'h', also: 'cron recurring', byTenant: true },
    ],
  },
  {
    name: 'Agents',
    icon: 'agents',
    tabs: [
      { href: '/agents', name: 'Agents', icon: 'agents', key: 'a', also: 'workers' },
      { href: '/contracts', name: 'Contracts', icon: 'list', key: 'x', also: 'schemas versions deprecated retired' },
      { href: '/backends', name: 'Models and providers', icon: 'bolt', key: 'b', also: 'backends rate limits circuit breakers' },
      { href: '/registry', name: 'Tools and MCP servers', icon: 'ops', key: 'i', also: 'registry inventory owners orphans who uses' },
    ],
  },
  { name: 'Spend', icon: 'coin', tabs: [{ href: '/spend', name: 'Spend', icon: 'coin', key: 'm', also: 'usage cost tokens budgets' }] },
  {
    name: 'System',
    icon: 'ops',
    tabs: [
      { href: '/flow', name: 'Queues', icon: 'flow', key: 'f', also: 'system flow outbox' },
      { href: '/admission', name: 'Admission limits', icon: 'dash', key: 'y', also: 'refused submissions quotas' },
      { href: '/timers', name: 'Timers', icon: 'timer', key: 't' },
      { href: '/locks', name: 'Locks', icon: 'lock', key: 'l', also: 'holders waiters', byTenant: true },
      { href: '/records', name: 'Shared records', icon: 'copy', key: 'v', also: 'versions state', byTenant: true },
      { href: '/notices', name: 'Notifications', icon: 'warn', key: 'w', also: 'notices webhooks' },
      { href: '/audit', name: 'Audit log', icon: 'audit', key: 'u' },
      { href: '/operations', name: 'Operations', icon: 'ops', key: 'p', also: 'actions' },
    ],
  },
]
/** It is in the user menu. */
const settings: Destination = { href: '/settings', name: 'Settings', icon: 'gear', key: 's' }

export const entriesOf = (me: Me | undefined): readonly Entry[] =>
  me?.tenants
    ? entries.map(entry => ({ ...entry, tabs: entry.tabs.filter(tab => tab.byTenant) })).filter(entry => entry.tabs.length > 0)
    : entries
export const destinationsOf = (me: Me | undefined): readonly Destination[] => [...entriesOf(me).flatMap(entry => entry.tabs), settings]
export const allDestinations = destinationsOf(undefined)

/** Whether an address is this page or one below it. */
export const isAt = (destination: Destination, location: string): boolean =>
  location === destination.href || location.startsWith(`${destination.href}/`)
