import { useApi } from '../api/queries'
import type { ContractList } from '../api/types'
import { plural } from '../ui/format'
import { Page } from '../ui/Page'
import { Empty, View } from '../ui/View'
import { Contracts } from './Contracts'

export const ContractsPage = () => {
  const query = useApi<ContractList>('agents', '/contracts')
  const rows = query.data?.rows
  return (
    <Page
      title="Contracts"
      note={rows && `${plural(rows.length, 'contract')}, ${rows.filter(row => row.changes.length > 0).length} with a changed schema`}
    >
      <View query={query} what="the contracts">
        {data =>
          data.rows.length === 0 ? (
            <Empty icon="agents" title="No contract is registered yet">
              <p>A contract appears here when a worker announces it.</p>
            </Empty>
          ) : (
            <Contracts rows={data.rows} />
          )
        }
      </View>
    </Page>
  )
}
