import { Panel } from './Page'
import { When } from './Time'

const remains = {
  run: 'Its inputs, outputs and texts are gone. Its statuses, effects and costs remain.',
  ballot: 'Its question, arguments and rationales are gone. Its votes and its decision remain.',
}

export const Erased = ({ what, at }: { what: keyof typeof remains; at: string }) => (
  <Panel>
    <p data-testid="erased">
      <strong>This {what} was erased</strong> (<When at={at} />
      ). {remains[what]}
    </p>
  </Panel>
)
