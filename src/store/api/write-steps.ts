/** The messages with which nodes log a write at the level `debug`, each cause before its effects. */
export const WRITE_STEPS = [
  'refused',
  'accepted',
  'lost',
  'sent',
  'stored',
  'ignored as older',
  'no response',
  'confirmed',
  'acknowledged',
  'failed',
  'client left',
  'committed',
] as const;

export type WriteStep = (typeof WRITE_STEPS)[number];
