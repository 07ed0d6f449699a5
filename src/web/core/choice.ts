import type { IconName } from './icon';

/** An entry of a menu. */
export interface Choice {
  readonly icon: IconName;
  readonly label: string;
  readonly act: () => void;
  readonly isChosen?: boolean;
  readonly isDangerous?: boolean;
}
