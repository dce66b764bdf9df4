/** A setting of a server that differs from what kvctl has set. */
export interface SettingDrift {
  readonly name: string;
  readonly value: string;
  readonly expected: string;
  /** How many of the copies that a write has waited for may be missing because of it. */
  readonly missingCopies: number;
  /** The statements that restore it, separated by semicolons; null if setting the quorum again does. */
  readonly restore: string | null;
}
