export { LockPage } from './LockPage'
export { LocksPage } from './LocksPage'
export { RecordPage } from './RecordPage'
export { RecordsPage } from './RecordsPage'
