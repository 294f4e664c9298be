// The release whose defaults a program wants, and the behaviors that a step's defaults turn on.

import type { StartMessage } from './protocol.ts'

export const ORIGINAL_DEFAULTS = '0.5'
export const KNOWN_DEFAULTS: readonly string[] = [ORIGINAL_DEFAULTS, '0.6', '0.7']

/** A gateway of release 0.6 sends only the name of a step's defaults. */
const BEHAVIORS_OF_06 = [
  'recordsErrors',
  'honorsClientOptions',
  'keepsValueTypes',
  'keepsUndeclaredMembers',
  'omitsReplayedLogs',
  'failsAtUnhandledErrors',
] as const

export const BEHAVIORS = [...BEHAVIORS_OF_06, 'restoresToolContexts', 'tracesTimers', 'watchesRaces'] as const

export type Behavior = (typeof BEHAVIORS)[number]

const OF_ADAPTERS = '0.7'
const VARIABLE = 'Coordination__Defaults'

/** Returns the option, or else the variable. Undefined leaves the choice to the gateway's setting. */
export function chooseDefaults(option: string | undefined): string | undefined {
  const release = option ?? (process.env[VARIABLE]?.trim() || undefined)
  if (release === undefined || KNOWN_DEFAULTS.includes(release)) return release
  const names = KNOWN_DEFAULTS.map(known => `"${known}"`)
  const expected = `${names.slice(0, -1).join(', ')} or ${names.at(-1)}`
  throw new TypeError(
    `${release === option ? 'defaults' : VARIABLE} is ${JSON.stringify(release)}: it must be the string ${expected}. ` +
      "The defaults of a later release need that release's SDK.",
  )
}

/** Returns the defaults of a program. The agents of adapters, which `adapted` names, need 0.7. */
export function defaultsFor(option: string | undefined, adapted: readonly string[], hasOthers: boolean): string | undefined {
  const release = chooseDefaults(option)
  if (adapted.length === 0 || KNOWN_DEFAULTS.indexOf(release!) >= KNOWN_DEFAULTS.indexOf(OF_ADAPTERS)) return release
  if (release === undefined && !hasOthers) return OF_ADAPTERS
  throw new TypeError(
    `${adapted.join(', ')}: an agent that durable() has made needs the defaults ${OF_ADAPTERS}, ` +
      `but the program ${release ? `has the defaults ${release}` : 'has other agents too, and names none'}. Pass { defaults: '${OF_ADAPTERS}' }.`,
  )
}

/** Returns the behaviors of the step that this message starts. */
export function behaviorsOf(start: StartMessage | undefined): readonly string[] {
  return start?.behaviors ?? (start?.defaults === '0.6' ? BEHAVIORS_OF_06 : [])
}
