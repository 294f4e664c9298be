import { queryString } from '../api/client'
import { useApi } from '../api/queries'
import type { ContractView, SchemaTexts } from '../api/types'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Untrusted } from '../ui/Untrusted'
import { View } from '../ui/View'

const indented = (json: string): string => {
  try {
    return JSON.stringify(JSON.parse(json), null, 2)
  } catch {
    return json
  }
}

const Schema = ({ name, json }: { name: string; json: string | null }) => (
  <>
    <h3>{name}</h3>
    {json === null ? (
      <p className="muted">No worker has announced this schema.</p>
    ) : (
      <pre tabIndex={0} role="group" aria-label={name}>
        <Untrusted text={indented(json)} mono max={20_000} />
      </pre>
    )}
  </>
)

export const SchemasDialog = ({ of: { agentType, contract }, onClose }: { of: ContractView; onClose: () => void }) => {
  const query = useApi<SchemaTexts>('agents', `/contracts/schemas${queryString({ agentType, contract })}`)
  return (
    <Dialog title="Schemas" onClose={onClose} testId="schemas-dialog" footer={<Button onClick={onClose}>Back</Button>}>
      <p>
        The current schemas of <Untrusted text={contract} />.
      </p>
      <View query={query} what="the schemas">
        {schemas => (
          <>
            <Schema name="Input" json={schemas.input} />
            <Schema name="Output" json={schemas.output} />
          </>
        )}
      </View>
    </Dialog>
  )
}
