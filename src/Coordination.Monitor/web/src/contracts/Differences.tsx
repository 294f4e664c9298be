import type { SchemaChange } from '../api/types'
import { Untrusted } from '../ui/Untrusted'

export const Differences = ({ of }: { of: SchemaChange }) => (
  <ul>
    {of.differences.map((difference, index) => (
      <li key={index}>
        <Untrusted text={difference} />
      </li>
    ))}
  </ul>
)
