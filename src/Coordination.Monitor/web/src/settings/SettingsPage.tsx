import { useId } from 'react'
import { useMe } from '../api/queries'
import control from '../ui/control.module.css'
import { Facts, Page, Section } from '../ui/Page'
import { setPrefs, usePrefs } from '../ui/prefs'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { View } from '../ui/View'

const Choice = <T extends string>({
  label,
  hint,
  options,
  value,
  pick,
}: {
  label: string
  hint?: string
  options: readonly (readonly [T, string])[]
  value: T
  pick: (value: T) => void
}) => {
  const name = useId()
  return (
    <fieldset className={control.choices} style={{ justifyItems: 'start' }}>
      <legend className={control.legend} style={{ marginBottom: 5 }}>
        {label}
      </legend>
      <div className={control.segments}>
        {options.map(([key, text]) => (
          <label key={key}>
            <input className="visually-hidden" type="radio" name={name} checked={value === key} onChange={() => pick(key)} />
            {text}
          </label>
        ))}
      </div>
      {hint && <span className={control.hint}>{hint}</span>}
    </fieldset>
  )
}
export const SettingsPage = (_: { params: Record<string, string | undefined> }) => {
  const prefs = usePrefs()
  const me = useMe()
  return (
    <Page title="Settings" note="Stored in this browser">
      <div className="stack" style={{ gap: 20 }}>
        <Choice
          label="Theme"
          options={[
            ['system', 'System'],
            ['light', 'Light'],
            ['dark', 'Dark'],
          ]}
          value={prefs.theme}
          pick={theme => setPrefs({ theme })}
        />
        <Choice
          label="List density"
          options={[
            ['compact', 'Compact'],
            ['normal', 'Normal'],
            ['roomy', 'Roomy'],
          ]}
          value={prefs.density}
          pick={density => setPrefs({ density })}
        />
        <Choice
          label="Time zone"
          hint={`Times are shown ${prefs.zone === 'utc' ? 'in UTC, as in the logs' : `in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`}.`}
          options={[
            ['local', 'Local'],
            ['utc', 'UTC'],
          ]}
          value={prefs.zone}
          pick={zone => setPrefs({ zone })}
        />
        <Choice
          label="Single-key shortcuts"
          hint="These are g o, j, k, x, c, / and ?. Turn them off if you use speech input or press keys by accident."
          options={[
            ['on', 'On'],
            ['off', 'Off'],
          ]}
          value={prefs.shortcuts ? 'on' : 'off'}
          pick={on => setPrefs({ shortcuts: on === 'on' })}
        />
        <Choice
          label="Diagrams"
          options={[
            ['drawn', 'Graphical'],
            ['text', 'As text'],
          ]}
          value={prefs.textTwin ? 'text' : 'drawn'}
          pick={as => setPrefs({ textTwin: as === 'text' })}
        />
        <Section title="Your session" id="you">
          <View query={me} what="your session">
            {data => (
              <Facts
                items={[
                  ['User', <Untrusted text={data.user} line />],
                  ['Roles', data.roles.join(', ') || 'none'],
                  ['Environment', <Untrusted text={data.environment} line />],
                  ['Version', data.version],
                  ['Server time', <When at={data.now} />],
                  ['Broker', data.hasBroker ? 'asked' : 'not queried'],
                  data.openDoor ? ['Teams', data.openDoor] : null,
                  ['Bulk operations', `require typed confirmation above ${data.confirmAbove} targets`],
                ]}
              />
            )}
          </View>
        </Section>
      </div>
    </Page>
  )
}
