/** Names a temporary cluster. The process id keeps two runs at the same time apart, and `kvctl ls` shows to whom the cluster belongs. */
export function temporaryName(command: string): string {
  return `${command}-${process.pid}`;
}
