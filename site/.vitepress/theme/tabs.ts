// The root element's data-language decides which tab each group shows. A script in config.ts restores it.
const buttons = '.tabs-of-languages > [role=group] > button'

export function chooseTab({ target }: MouseEvent): void {
  if (!(target instanceof HTMLButtonElement) || !target.matches(buttons)) return
  const { top } = target.getBoundingClientRect()
  document.documentElement.dataset.language = target.value
  // The groups above have changed their heights.
  scrollBy(0, target.getBoundingClientRect().top - top)
  markChosenTabs()
  localStorage.setItem('coordination-language', target.value)
}

/** Tells screen readers what the style shows. */
export function markChosenTabs(): void {
  const language = (document.documentElement.dataset.language ??= 'csharp')
  for (const button of document.querySelectorAll(buttons)) button.ariaPressed = String(button.matches(`[data-shown-for~=${language}]`))
}
