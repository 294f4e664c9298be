import { Untrusted } from './Untrusted'

/** The data that a person decides on. An answer covers all of it, so none is folded away. */
export const Subject = ({ text }: { text: string | null }) =>
  text === null ? null : (
    <div role="group" aria-label="Subject" data-testid="subject">
      <Untrusted text={text} mono max={Infinity} />
    </div>
  )
