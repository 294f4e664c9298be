import type { RecordRow } from '../api/types'
import type { Column } from '../ui/Table'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { RunLink } from './parts'

/** A version and its writer. */
export const versionColumns: readonly Column<RecordRow>[] = [
  { key: 'version', head: 'Version', align: 'end', nowrap: true, cell: row => row.version },
  { key: 'at', head: 'Written', cell: row => <When at={row.writtenAt} /> },
  { key: 'by', head: 'By', wide: true, cell: row => <Untrusted text={row.writtenBy} /> },
  { key: 'run', head: 'Run', nowrap: true, cell: row => (row.runId === null ? '–' : <RunLink id={row.runId} />) },
  { key: 'step', head: 'Step', nowrap: true, cell: row => (row.stepId === null ? '–' : <Untrusted text={row.stepId} line />) },
]
