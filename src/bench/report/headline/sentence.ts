/** A page begins with the headline. A terminal ends with it, and so leaves out the sentences that repeat what stands above them. */

/** A sentence can repeat one `cell` of the first table, or a line of the list of `expectations`. */
export type Sentence = string | { readonly text: string; readonly repeats: 'cell' | 'expectations' };

export function repeatingCell(text: string): Sentence {
  return { text, repeats: 'cell' };
}

export function textOf(sentence: Sentence): string {
  return typeof sentence === 'string' ? sentence : sentence.text;
}

/** The sentences that repeat a cell stay if the headline has no other. */
export function withoutRepeats(sentences: readonly Sentence[]): Sentence[] {
  const others = sentences.filter((each) => typeof each === 'string');
  return others.length > 0 ? others : sentences.filter((each) => typeof each !== 'string' && each.repeats === 'cell');
}
